package destination

import (
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"testing"
)

var mailtoExamples = map[string]string{
	"ops@example.com":                               "[ops@example.com] [] [] ",
	"Ops+Alerts@EXAMPLE.com":                        "[Ops+Alerts@example.com] [] [] ",
	"ops%2Balerts%40example.com":                    "[ops+alerts@example.com] [] [] ",
	"a@x.example,b@x.example%2C%20c@x.example":      "[a@x.example b@x.example c@x.example] [] [] ",
	"a%25b@x.example,a%zz@x.example,a%3F@x.example": "[a%b@x.example a%zz@x.example a?@x.example] [] [] ",
	"%22not%40me%22@x.example":                      `["not@me"@x.example] [] [] `,
	"ops@[192.0.2.1]":                               "[ops@[192.0.2.1]] [] [] ",
	"j%C3%B6rg@B%C3%BCcher.example":                 "[jörg@xn--bcher-kva.example] [] [] ",
	"?to=a@x.example":                               "[a@x.example] [] [] ",
	"a@x.example?To=b@x.example&CC=c@x.example&bcc=d@x.example&cc=e@x.example": "[a@x.example b@x.example] " +
		"[c@x.example e@x.example] [d@x.example] ",
	"a@x.example?subject=1+1%20%26%20caf%C3%A9=2?": "[a@x.example] [] [] 1+1 & café=2?",
}

func TestMailtoHasRecipientsAndSubject(t *testing.T) {
	for address, want := range mailtoExamples {
		if m, err := ParseMailto(address); err != nil || fmt.Sprint(m.To, m.Cc, m.Bcc, " ", m.Subject) != want {
			t.Errorf("%s: %+v, %v", address, m, err)
		}
	}
}

func TestMailtoRefusesWhatItCannotSend(t *testing.T) {
	many := "a@x.example"
	for i := range maxRecipients {
		many += fmt.Sprintf(",%d@x.example", i)
	}
	for want, addresses := range map[string][]string{
		"1 to 100 addresses": {"", "?subject=a", many},
		"without names": {"ops", "Ops <ops@x.example>", "<ops@x.example>", "a@x.example;b@x.example", "a@x.example,",
			"a@x.example&subject=b", "//ops@x.example/", "a(b)@x.example", "a@x.example?cc=b", "a@-ü.example"},
		"control character": {"a@x.example%0D%0ABcc:b@x.example", "a@x.example?subject=a%0Ab", "a@x.example?subject=%E9"},
		"field body":        {"a@x.example?BODY=b"},
		`field "from"`:      {"a@x.example?from=b@x.example"},
		"subject twice":     {"a@x.example?subject=a&subject=b"},
		"without a value":   {"a@x.example?subject=a&b"},
		"fragment":          {"a@x.example?subject=#1"},
	} {
		for _, address := range addresses {
			if _, err := ParseMailto(address); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %s", address, err, want)
			}
		}
	}
}

// Nothing that is accepted has a line break, and the recipients are the same when they are encoded and parsed again.
func FuzzMailto(f *testing.F) {
	for address := range mailtoExamples {
		f.Add(address)
	}
	f.Fuzz(func(t *testing.T, address string) {
		m, err := ParseMailto(address)
		if err != nil {
			return
		}
		all := strings.Join(m.Recipients(), ",")
		again, err := ParseMailto(url.PathEscape(all))
		if strings.ContainsAny(all+m.Subject, "\r\n\x00") || err != nil || !reflect.DeepEqual(again.To, m.Recipients()) {
			t.Errorf("%+v became %+v, %v", m, again, err)
		}
	})
}
