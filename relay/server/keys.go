package server

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

func readAdminKey(path string) (string, error) {
	key, err := readKey("--admin-key-file", path)
	if err == nil && strings.ContainsAny(key, "\r\n") {
		err = userinput.Mistake("--admin-key-file must contain one key on one line")
	}
	return key, err
}

func readJoinToken(path string) (string, error) { return readKey("--join-token-file", path) }

// readKey returns the key in the file that a flag names. Without a file it returns "".
func readKey(flag, path string) (string, error) {
	if path == "" {
		return "", nil
	}
	b, err := userinput.ReadText(path)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", flag, err)
	}
	key := string(b)
	if len(key) < 16 {
		return "", userinput.Mistake(flag + " must contain a key of 16 characters or more")
	}
	return key, nil
}
