package server_test

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// takeMails starts an SMTP server that refuses the first mail. It returns the others.
func takeMails(t *testing.T) (address string, mails <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	taken := make(chan string, 10)
	go func() {
		for n := 0; ; n++ {
			c, err := l.Accept()
			if err != nil {
				return
			}
			takeMail(c, n == 0, taken)
		}
	}()
	return l.Addr().String(), taken
}

func takeMail(c net.Conn, refuse bool, taken chan<- string) {
	defer c.Close()
	fmt.Fprint(c, "220 mail.example\r\n")
	var mail strings.Builder
	data := false
	for lines := bufio.NewScanner(c); lines.Scan(); {
		switch line := lines.Text(); {
		case data && line == ".":
			data = false
			taken <- mail.String()
			fmt.Fprint(c, "250 queued\r\n")
		case data:
			mail.WriteString(line + "\n")
		case refuse && strings.HasPrefix(line, "RCPT"):
			fmt.Fprint(c, "451 greylisted, try again\r\n")
		case line == "DATA":
			data = true
			fmt.Fprint(c, "354 go on\r\n")
		default:
			fmt.Fprint(c, "250 ok\r\n")
		}
	}
}

// A webhook with an e-mail address sends each event as a mail. A refused one is sent again, and the log has the answer of
// the mail server.
func TestEventsAreSentByMail(t *testing.T) {
	t.Parallel() // in real time, because mails are sent by TCP
	address, mails := takeMails(t)
	n := servertest.Start(t, "--smtp-url", "smtp://"+address+"?tls=off", "--smtp-from", "alerts@example.com")
	w := n.Subscribe(t, "mailto:ops@example.com", `,"retry":{"initial_delay_ms":10}`)
	n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"order_id":"ord_7"}}`)
	if mail := <-mails; !strings.Contains(mail, "To: <ops@example.com>\n") || !strings.Contains(mail, "Subject: order.created\n") || !strings.Contains(mail, "order_id: ord_7\n") {
		t.Errorf("%s", mail)
	}
	var log []struct {
		Status   string
		Code     int    `json:"response_code"`
		Error    string `json:"error"`
		Response struct{ Body string }
		Request  struct{ Body string }
	}
	servertest.Eventually(t, "both attempts in the log", func() bool {
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Into(t, &log)
		return len(log) == 2
	})
	if last := log[0]; last.Status != "succeeded" || last.Code != 250 || !strings.Contains(last.Response.Body, "queued") || !strings.HasPrefix(last.Request.Body, "order.created\n") {
		t.Errorf("the second attempt is %+v", last)
	}
	if first := log[1]; first.Code != 451 || !strings.HasPrefix(first.Error, "smtp_451: ") || !strings.Contains(first.Response.Body, "greylisted") {
		t.Errorf("the first attempt is %+v", first)
	}
}

// A mail server may quote the mail in its reply.
func TestErasureRemovesTheRepliesOfAMailServer(t *testing.T) {
	t.Parallel()
	address, _ := takeMails(t)
	n := servertest.Start(t, "--smtp-url", "smtp://"+address+"?tls=off", "--smtp-from", "alerts@example.com")
	logs := "/api/webhooks/" + n.Subscribe(t, "mailto:ops@example.com", `,"max_retries":1`).ID + "/logs"
	id := n.PublishOrder(t)
	servertest.Eventually(t, "the reply", func() bool { return strings.Contains(n.Must(t, 200, "GET", logs, "").Raw, "greylisted") })
	n.Must(t, 200, "DELETE", "/api/events/"+id+"/data", "")
	if log := n.Must(t, 200, "GET", logs, "").Raw; strings.Contains(log, "greylisted") || !strings.Contains(log, `"smtp_451"`) {
		t.Error(log)
	}
}
