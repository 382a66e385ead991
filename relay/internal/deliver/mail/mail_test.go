package mail

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/mail/mailtest"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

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
	address, received := mailtest.Serve(t, "", "")
	resp, err := send(t, address, "Orders is failing\nLast error: status_503\n")
	if err != nil || resp.Status != 250 || !strings.Contains(string(resp.Body), "queued as 7") || resp.Duration == 0 {
		t.Errorf("%v, %+v", err, resp)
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
	address, received := mailtest.Serve(t, "", "")
	if _, err := send(t, address, "A\rBcc: all@example.com\x00\n.\r\nRCPT TO:<all@example.com>\n"); err != nil {
		t.Error(err)
	}
	for line := range strings.Lines(<-received) {
		if strings.HasPrefix(line, "Bcc:") || strings.Contains(line, "\r") && !strings.HasSuffix(line, "\r\n") {
			t.Errorf("%q is a line of its own", line)
		}
	}
}

// The error has the server's reply, or says why there is none.
func TestRefusedMail(t *testing.T) {
	for _, c := range []struct {
		command, reply string
		status         int
		want           string
	}{
		{"RCPT", "550 5.1.1 no such user", 550, "smtp_550: "},
		{"MAIL", "451 4.3.0 try again later", 451, "smtp_451: "},
	} {
		address, _ := mailtest.Serve(t, c.command, c.reply)
		resp, err := send(t, address, "A\n")
		if err == nil || !strings.HasPrefix(err.String(), c.want) || !strings.Contains(err.Detail, c.reply[4:]) ||
			resp.Status != c.status || !strings.Contains(string(resp.Body), c.reply[4:]) {
			t.Errorf("%s: %v, %d %s", c.reply, err, resp.Status, resp.Body)
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	if resp, err := send(t, l.Addr().String(), "A\n"); err == nil || err.Code != wire.CodeConnectionRefused || resp.Status != 0 {
		t.Errorf("without a server: %v", err)
	}
}

// By default, nothing is sent to a server that doesn't encrypt.
func TestServersMustEncrypt(t *testing.T) {
	address, received := mailtest.Serve(t, "", "")
	s, err := NewServer("smtp://"+address, "", "alerts@example.com")
	if err != nil {
		t.Fatal(err)
	}
	sendErr := s.Send(&Mail{To: "ops@example.com", Text: []byte("A\n"), Timeout: 10 * time.Second}, &wire.Response{})
	if sendErr == nil || !strings.Contains(sendErr.Detail, "STARTTLS") || strings.Contains(<-received, "MAIL") {
		t.Error(sendErr)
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
