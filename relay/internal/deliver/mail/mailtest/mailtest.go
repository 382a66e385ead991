// Package mailtest has an SMTP server for tests.
package mailtest

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
)

// Greeting makes Serve refuse the connection instead of a command.
const Greeting = "greeting"

// Serve starts a server on loopback that takes one connection. It answers the command refuse with reply, and accepts
// all others. When the connection ends, received gets everything that the client has sent.
func Serve(t testing.TB, refuse, reply string) (address string, received <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	out := make(chan string, 1)
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		var all strings.Builder
		defer func() { out <- all.String() }()
		in := bufio.NewReader(c)
		if refuse == Greeting {
			fmt.Fprint(c, reply+"\r\n")
			return
		}
		fmt.Fprint(c, "220 mail.example\r\n")
		for data := false; ; {
			line, err := in.ReadString('\n')
			if err != nil {
				return
			}
			all.WriteString(line)
			command := strings.ToUpper(strings.TrimSpace(line))
			switch {
			case data && command != ".":
			case data:
				data = false
				fmt.Fprint(c, "250 2.0.0 queued as 7\r\n")
			case refuse != "" && strings.HasPrefix(command, refuse):
				fmt.Fprint(c, reply+"\r\n")
			case command == "DATA":
				data = true
				fmt.Fprint(c, "354 go on\r\n")
			case command == "QUIT":
				fmt.Fprint(c, "221 bye\r\n")
				return
			default:
				fmt.Fprint(c, "250 ok\r\n")
			}
		}
	}()
	return l.Addr().String(), out
}
