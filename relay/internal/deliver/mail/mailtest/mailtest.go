// Package mailtest has an SMTP server for tests.
package mailtest

import (
	"bufio"
	"cmp"
	"fmt"
	"net"
	"strings"
	"testing"
)

const (
	// Greeting stands for the start of a connection, in place of a command.
	Greeting = "greeting"
	// HangUp is a reply that ends the connection.
	HangUp = "hang up"
)

// Serve starts a server that answers the command refuse with reply, and accepts all others. See Start for its results.
func Serve(t testing.TB, refuse, reply string) (address string, received <-chan string) {
	t.Helper()
	return Start(t, func(command string) string {
		if refuse != "" && strings.HasPrefix(command, refuse) {
			return reply
		}
		return ""
	})
}

// Start starts a server on loopback. answer returns the reply to a command, or "" to accept it. The end of a mail is the
// command ".". When one of the first 100 connections ends, received gets everything that the client has sent.
func Start(t testing.TB, answer func(command string) string) (address string, received <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	out := make(chan string, 100)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				select {
				case out <- talk(c, answer):
				default:
				}
			}()
		}
	}()
	return l.Addr().String(), out
}

var accepting = map[string]string{
	Greeting: "220 mail.example", "DATA": "354 go on", ".": "250 2.0.0 queued as 7", "QUIT": "221 bye",
}

func talk(c net.Conn, answer func(command string) string) (received string) {
	defer c.Close()
	in := bufio.NewReader(c)
	for command := Greeting; ; {
		reply := cmp.Or(answer(command), accepting[command], "250 ok")
		if reply == HangUp {
			return received
		}
		fmt.Fprint(c, reply+"\r\n")
		for {
			line, err := in.ReadString('\n')
			if received += line; err != nil {
				return received
			}
			if command = strings.TrimSuffix(line, "\r\n"); command == "." || !strings.HasPrefix(reply, "354") {
				break
			}
		}
	}
}
