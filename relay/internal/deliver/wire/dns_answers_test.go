package wire

import (
	"bytes"
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// Reading ends whatever a name server sends, and no address is used from a rejected answer.
func FuzzNameServerAnswer(f *testing.F) {
	name := dnsmessage.MustNewName("shop.example.")
	question := dnsmessage.Question{Name: name, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}
	header := dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET, TTL: 5}
	for _, m := range []dnsmessage.Message{
		{Header: dnsmessage.Header{Response: true}, Questions: []dnsmessage.Question{question}, Answers: []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}}}},
		{Header: dnsmessage.Header{Response: true}, Questions: []dnsmessage.Question{question}, Answers: []dnsmessage.Resource{{Header: header, Body: &dnsmessage.CNAMEResource{CNAME: name}}}},
		{Header: dnsmessage.Header{Response: true, RCode: dnsmessage.RCodeNameError}, Questions: []dnsmessage.Question{question, question}},
		{Header: dnsmessage.Header{Response: true, Truncated: true}, Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName("other.example."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}}},
	} {
		b, err := m.Pack()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		f.Add(b[:len(b)-3])
	}
	f.Fuzz(func(t *testing.T, answer []byte) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		here, there := net.Pipe()
		defer here.Close()
		go func() {
			defer there.Close()
			if _, err := there.Read(make([]byte, 1500)); err == nil {
				_, _ = there.Write(answer)
			}
		}()
		q := &query{ctx: ctx, collected: newDNSAnswers(), question: question, message: []byte{0}, replies: make(chan reply), closed: make(chan struct{}), servers: []string{"only"}, address: "only"}
		q.ask(here)
		n, err := q.Read(make([]byte, 1500))
		if found := q.collected.addresses(); len(found) > 0 && (err != nil || n == 0) {
			t.Errorf("heard %v of an answer that was not taken: %v", found, err)
		}
	})
}

// The first name server may know internal names, so its answer is awaited for half a second, even if another server says
// that the name does not exist.
func TestFirstNameServerHasPrecedence(t *testing.T) {
	question := dnsmessage.Question{
		Name: dnsmessage.MustNewName("shop.example."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET,
	}
	packed := func(code dnsmessage.RCode, answers ...dnsmessage.Resource) []byte {
		m := dnsmessage.Message{
			Header: dnsmessage.Header{Response: true, RCode: code}, Questions: []dnsmessage.Question{question}, Answers: answers,
		}
		b, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	address := packed(dnsmessage.RCodeSuccess, dnsmessage.Resource{
		Header: dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class},
		Body:   &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}},
	})
	denial := packed(dnsmessage.RCodeNameError)
	for name, c := range map[string]struct {
		after time.Duration
		want  []byte
	}{"in time": {firstServerWait - 1, address}, "late": {firstServerWait + 1, denial}} {
		run(t, name, func(t *testing.T) {
			q := &query{
				ctx: t.Context(), collected: newDNSAnswers(), question: question, message: []byte{0},
				replies: make(chan reply), closed: make(chan struct{}), servers: []string{"first"}, address: "first",
			}
			var serving sync.WaitGroup
			defer serving.Wait()
			defer close(q.closed)
			for _, server := range []struct {
				after time.Duration
				says  []byte
			}{{c.after, address}, {0, denial}} {
				here, there := net.Pipe()
				defer here.Close()
				serving.Go(func() {
					if _, err := there.Read(make([]byte, 1500)); err == nil {
						time.Sleep(server.after)
						_, _ = there.Write(server.says)
					}
				})
				q.ask(here)
			}
			b := make([]byte, 1500)
			if n, err := q.Read(b); err != nil || !bytes.Equal(b[:n], c.want) {
				t.Errorf("%q, %v", b[:n], err)
			}
		})
	}
}
