package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Values from files, service units and flags such as --dir=~/config have not been through a shell. These functions
// handle their quotes, variables and tildes.

var (
	quoted = regexp.MustCompile(`^(?:"([^"]*)"|'([^']*)'|[“„”]([^“”]*)[”“]|‘([^’]*)’)$`)
	tilde  = regexp.MustCompile(`^~([a-z_][\w.-]*)?(?:/|\\|$)`)

	// The two groups are the name and the default. The last alternative is a malformed reference.
	braced = regexp.MustCompile(`\$\{(\w+)(:-[^{}]*)?\}|\$\{`)

	// unbraced matches $NAME and Kubernetes' $(NAME). At the start, it also matches $name and Windows' %NAME%.
	unbraced = regexp.MustCompile(`\$([A-Z_][A-Z\d_]+)\b|\$\(([A-Z_][A-Z\d_]+)\)|^\$([A-Za-z]\w*)|^%(\w+)%`)
)

// Unquote returns a value without the blanks and the pair of quotes around it.
func Unquote(text string) string {
	text = strings.Trim(userinput.TrimString(text), " \u200b\u200e\u200f\u202a\u202c\u2060")
	return quoted.ReplaceAllString(text, "$1$2$3$4")
}

// ExpandVariables replaces the environment variables in a text, with or without braces.
func ExpandVariables(text string) (string, error) {
	return ExpandBraced(unbraced.ReplaceAllString(text, "$${$1$2$3$4}"))
}

// ExpandBraced replaces only ${NAME} and ${NAME:-default}, so that a password can have a dollar sign.
func ExpandBraced(text string) (expanded string, err error) {
	expanded = braced.ReplaceAllStringFunc(text, func(reference string) string {
		parts := braced.FindStringSubmatch(reference)
		name := parts[1]
		fallback, hasFallback := strings.CutPrefix(parts[2], ":-")
		value := Unquote(os.Getenv(name))

		if name == "" {
			err = errors.New("write a variable as ${NAME} or ${NAME:-default}")
		} else if value == "" && !hasFallback {
			err = fmt.Errorf("the environment variable %s is empty or not set; set it, or write the value", name)
		}
		return cmp.Or(value, fallback)
	})
	return expanded, err
}

// ExpandPath returns a path without quotes, with the values of its variables, and with the home directory for ~.
func ExpandPath(text string) (string, error) {
	path, err := ExpandVariables(Unquote(text))
	parts := tilde.FindStringSubmatch(path)
	if err != nil || parts == nil {
		return path, err
	}

	home, err := homeOf(parts[1])
	if err != nil {
		return "", fmt.Errorf("write the full path instead of ~, because the home directory is unknown: %w", err)
	}
	return home + strings.TrimPrefix(path, "~"+parts[1]), nil
}

// homeOf returns the home directory of a user. The name "" means the user of this process.
func homeOf(name string) (string, error) {
	if home, err := os.UserHomeDir(); err == nil && name == "" {
		return home, nil
	}

	account, err := user.Current()
	if name != "" {
		account, err = user.Lookup(name)
	}
	if err != nil {
		return "", err
	}
	return account.HomeDir, nil
}

// FindPath does the same as ExpandPath, but keeps the name of an existing file. If a variable is not set, it also keeps
// the name of an existing folder, such as $RECYCLE.BIN.
func FindPath(text string) (string, error) {
	if exists(text) {
		return text, nil
	}

	path, err := ExpandPath(text)
	if dir, name := filepath.Split(text); err != nil && exists(dir) {
		name, err = ExpandVariables(name)
		return dir + name, err
	}
	return path, err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// ExpandPathFlags applies FindPath to every flag that names a file or a directory. It is for kong.PostBuild.
func ExpandPathFlags(k *kong.Kong) error {
	return kong.Visit(k.Model, func(node kong.Visitable, next kong.Next) error {
		f, isFlag := node.(*kong.Flag)
		if isFlag && (hasPathType(f) || pathPlaceholder.MatchString(f.PlaceHolder)) {
			f.Mapper = pathMapper{parser: k, flag: f, next: f.Mapper}
		}
		return next(nil)
	})
}

var pathPlaceholder = regexp.MustCompile(`^(FILE|DIR|PATH)\b`)

func hasPathType(f *kong.Flag) bool { return f.Tag.Type == "path" || f.Tag.Type == "existingfile" }

// pathMapper expands the value of a flag before the flag's own mapper reads it.
type pathMapper struct {
	parser *kong.Kong
	flag   *kong.Flag
	next   kong.Mapper
}

// Decode implements kong.Mapper.
func (m pathMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	text, isText := ctx.Scan.Peek().Value.(string)
	expanded, _ := ExpandPath(text)
	path, err := FindPath(text)

	switch {
	case !isText:
	case text != "" && hasPathType(m.flag) && exists(kong.ExpandPath(text)): // kong expands ~ without $HOME
	case err != nil:
		return err
	case path == "" && len(m.flag.Envs) > 0: // kong would take an empty variable for the working directory
		ctx.Scan.Pop()
		return nil
	case path == text && path != expanded:
		fmt.Fprintf(m.parser.Stderr, "warning: --%s: %q is not expanded, because a file or folder has this name\n",
			m.flag.Name, text)
	default:
		token := ctx.Scan.Pop()
		ctx.Scan.PushTyped(path, token.Type)
	}
	return m.next.Decode(ctx, target)
}

// Variable returns the name of a flag's environment variable, such as EDGERELAY_DATA_DIR.
func Variable(flag string) string {
	return "EDGERELAY_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
