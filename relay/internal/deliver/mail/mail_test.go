package mail

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// mailbox is an SMTP server that takes one connection. It answers the command refuse with the given reply.
func mailbox(t *testing.T, refuse, reply string) (address string, received <-chan string) {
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

func send(t *testing.T, address, text string) (*wire.Response, *wire.Error) {
	t.Helper()
	s, err := NewServer("smtp://"+address+"?tls=off", "", "edgerelay <alerts@example.com>")
	if err != nil {
		t.Fatal(err)
	}
	resp := &wire.Response{}
	return resp, s.Send(&Mail{To: "ops@example.com", ID: "dlv_1", Text: []byte(text), Timeout: 10 * time.Second}, resp)
}

func TestMailHasSubjectAndText(t *testing.T) {
	address, received := mailbox(t, "", "")
	resp, fault := send(t, address, "Orders is failing\nLast error: status_503\n")
	if fault != nil || resp.Status != 250 || !strings.Contains(string(resp.Body), "queued as 7") || resp.Duration == 0 {
		t.Errorf("%v, %+v", fault, resp)
	}
	got := <-received
	for _, want := range []string{
		"MAIL FROM:<alerts@example.com>", "RCPT TO:<ops@example.com>", "\r\nSubject: Orders is failing\r\n",
		"\r\nMessage-ID: <dlv_1@example.com>\r\n", "\r\nAuto-Submitted: auto-generated\r\n", "\r\n\r\nLast error: status_503",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("lacks %q:\n%s", want, got)
		}
	}
}

// Text of an event can't add a header or a recipient.
func TestTextStaysInItsPlace(t *testing.T) {
	address, received := mailbox(t, "", "")
	if _, fault := send(t, address, "A\rBcc: all@example.com\x00\n.\r\nRCPT TO:<all@example.com>\n"); fault != nil {
		t.Error(fault)
	}
	for line := range strings.Lines(<-received) {
		if strings.HasPrefix(line, "Bcc:") || strings.Contains(line, "\r") && !strings.HasSuffix(line, "\r\n") {
			t.Errorf("%q is a line of its own", line)
		}
	}
}

// The error has the server's answer, or says why there is none.
func TestRefusedMail(t *testing.T) {
	for _, c := range []struct {
		command, reply string
		status         int
		want           string
	}{
		{"RCPT", "550 5.1.1 no such user", 550, "smtp_550: "},
		{"MAIL", "451 4.3.0 try again later", 451, "smtp_451: "},
	} {
		address, _ := mailbox(t, c.command, c.reply)
		resp, fault := send(t, address, "A\n")
		if fault == nil || !strings.HasPrefix(fault.String(), c.want) || !strings.Contains(fault.Detail, c.reply[4:]) || resp.Status != c.status || !strings.Contains(string(resp.Body), c.reply[4:]) {
			t.Errorf("%s: %v, %d %s", c.reply, fault, resp.Status, resp.Body)
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	if resp, fault := send(t, l.Addr().String(), "A\n"); fault == nil || fault.Code != wire.CodeConnectionRefused || resp.Status != 0 {
		t.Errorf("without a server: %v", fault)
	}
}

// By default, nothing is sent to a server that doesn't encrypt.
func TestServersMustEncrypt(t *testing.T) {
	address, received := mailbox(t, "", "")
	s, err := NewServer("smtp://"+address, "", "alerts@example.com")
	if err != nil {
		t.Fatal(err)
	}
	fault := s.Send(&Mail{To: "ops@example.com", Text: []byte("A\n"), Timeout: 10 * time.Second}, &wire.Response{})
	if fault == nil || !strings.Contains(fault.Detail, "STARTTLS") || strings.Contains(<-received, "MAIL") {
		t.Error(fault)
	}
}

func TestServerAddresses(t *testing.T) {
	for _, c := range []struct{ address, password, from, want string }{
		{"smtp://a@example.com:587", "p", "", "needs a sender"},
		{"smtp://a@example.com@mail.example.com:587", "p", "", ""},
		{"smtp://a%40example.com@mail.example.com", "p", "", ""},
		{"smtp://a:p@mail.example.com", "", "a@example.com", ""},
		{"smtps://mail.example.com", "", "a@example.com", ""},
		{"smtp://a@mail.example.com", "", "a@example.com", "has a user, but no password"},
		{"smtp://mail.example.com", "", "", "needs a sender"},
		{"smtp://mail.example.com", "", "a\r\nb", "needs a sender"},
		{"mail.example.com:587", "", "a@example.com", "must be smtp://"},
		{"smtp://mail.example.com?tls=maybe", "", "a@example.com", "may have only ?tls=off"},
	} {
		if _, err := NewServer(c.address, c.password, c.from); (err == nil) != (c.want == "") || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: %v", c.address, err)
		}
	}
}
