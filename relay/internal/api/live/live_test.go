package live

import (
	"errors"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

// deaf is the health of a node that has been cut off from the others since a time.
type deaf struct {
	since *time.Time
}

func (d deaf) Ready() error {
	if d.since.IsZero() {
		return nil
	}
	return errors.New("it has not heard of the others for long")
}

// A node that is cut off does not know what others accept or whether a key was revoked. So its streams end after some
// time, and the clients connect to other nodes. A short time without a leader ends no stream.
func TestStreamsEndOnANodeThatIsCutOff(t *testing.T) {
	now, since := time.Unix(1e9, 0), time.Time{}
	s := &Service{Health: deaf{&since}, Authenticator: access.NewAuthenticator(access.NewKeyStore(), "", true, nil)}

	r := webtest.NewRequest(t)
	r.Node.Now = func() time.Time { return now }
	r.Tenant = relay.DefaultTenant.Ordinal
	r.Request.Header.SetHost("localhost")
	q, err := s.For(r).readRequest()
	if err != nil {
		t.Fatal(err)
	}
	for range 5 {
		if now = now.Add(15 * time.Second); !q.Allowed() {
			t.Fatal("it ends while all is well")
		}
	}
	since = now
	if now = now.Add(5 * time.Second); !q.Allowed() {
		t.Error("a moment without a leader ends it")
	}
	if now = now.Add(time.Minute); q.Allowed() {
		t.Error("it goes on a minute after the node was cut off")
	}
}
