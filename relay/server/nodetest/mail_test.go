package nodetest_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/deliver/mail/mailtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// takeMails starts an SMTP server that refuses the first mail. It returns what each connection has sent.
func takeMails(t *testing.T) (address string, mails <-chan string) {
	t.Helper()
	var refused atomic.Bool
	return mailtest.Start(t, func(command string) string {
		if strings.HasPrefix(command, "RCPT") && !refused.Swap(true) {
			return "451 greylisted, try again"
		}
		return ""
	})
}

// A webhook with an e-mail address sends each event as a mail. A refused one is sent again, and the log has the answer of
// the mail server.
func TestEventsAreSentByMail(t *testing.T) {
	t.Parallel() // in real time, because mails are sent by TCP
	address, mails := takeMails(t)
	n := servertest.Start(t, "--smtp-url", "smtp://"+address+"?tls=off", "--smtp-from", "alerts@example.com")
	w := n.Subscribe(t, "mailto:ops@example.com", `,"retry":{"initial_delay_ms":10}`)
	n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"order_id":"ord_7"}}`)
	if mail := strings.ReplaceAll(<-mails+<-mails, "\r", ""); !strings.Contains(mail, "To: <ops@example.com>\n") || !strings.Contains(mail, "Subject: order.created\n") || !strings.Contains(mail, "order_id: ord_7\n") {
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

func TestPermanentlyRefusedMailIsNotRetried(t *testing.T) {
	t.Parallel()
	address, _ := mailtest.Serve(t, "RCPT", "550 no such user")
	n := servertest.Start(t, "--smtp-url", "smtp://"+address+"?tls=off", "--smtp-from", "alerts@example.com")
	path := "/api/webhooks/" + n.Subscribe(t, "mailto:ops@example.com", "").ID
	n.PublishOrder(t)
	servertest.Eventually(t, "the failure, days before the end of the schedule", func() bool {
		return strings.Contains(n.Must(t, 200, "GET", path+"/replay", "").Raw, "smtp_550: ops@example.com: no such user")
	})
}
