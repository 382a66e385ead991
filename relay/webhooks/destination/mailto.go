package destination

import (
	"fmt"
	"net/mail"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

// maxRecipients is the number of recipients of a mail that every mail server must accept (RFC 5321, 4.5.3.1.8).
const maxRecipients = 100

// Mailto is a parsed mailto: URL (RFC 6068). Its addresses have no names and no angle brackets, and their domains are
// in lower-case ASCII.
type Mailto struct {
	To, Cc, Bcc []string
	Subject     string // "": the URL has none
}

// AfterScheme returns what follows the scheme and its colon in a URL.
func AfterScheme(raw string) string {
	_, rest, _ := strings.Cut(raw, ":")
	return rest
}

func parseMail(_ *Kind, raw string, _ bool) (*Address, error) {
	m, err := ParseMailto(AfterScheme(raw))
	if err != nil {
		return nil, err
	}
	return &Address{Stored: "mailto:" + AfterScheme(raw), Mailto: m}, nil
}

// ParseMailto parses what follows the scheme in a mailto: URL. The error is a *relay.Error for the field "url".
func ParseMailto(address string) (*Mailto, error) {
	if strings.Contains(address, "#") {
		return nil, invalid("must not contain a fragment (#…); write # as %23")
	}
	m := &Mailto{}
	path, query, _ := strings.Cut(address, "?")
	if err := m.set("to", path); err != nil {
		return nil, err
	}
	for field := range strings.FieldsFuncSeq(query, func(c rune) bool { return c == '&' }) {
		name, value, ok := strings.Cut(field, "=")
		if !ok {
			return nil, invalid("has a field without a value; write name=value, and write & in a value as %26")
		}
		if err := m.set(strings.ToLower(decode(name)), value); err != nil {
			return nil, err
		}
	}
	if n := len(m.Recipients()); n == 0 || n > maxRecipients {
		return nil, invalid("must have 1 to 100 addresses after mailto:, such as mailto:ops@example.com")
	}
	return m, nil
}

// Recipients returns all addresses, each once.
func (m *Mailto) Recipients() (all []string) {
	for _, address := range slices.Concat(m.To, m.Cc, m.Bcc) {
		if !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

func (m *Mailto) set(name, encoded string) (err error) {
	value := decode(encoded)
	switch list := map[string]*[]string{"to": &m.To, "cc": &m.Cc, "bcc": &m.Bcc}[name]; {
	case name == "body":
		return invalid("must not have the field body, because the event is the body; for another text, use a plugin")
	case list == nil && name != "subject":
		return invalid(fmt.Sprintf("has the field %.40q, but only to, cc, bcc and subject are supported", name))
	case !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl):
		return invalid("contains a control character, such as a line break, or text that is not UTF-8; remove it")
	case list != nil:
		*list, err = appendAddresses(*list, value)
	case m.Subject != "":
		return invalid("has the field subject twice; remove one")
	default:
		m.Subject = value
	}
	return err
}

// decode undoes percent-encoding. A plus sign is not a space, and a "%" without two hex digits stands for itself.
func decode(typed string) string {
	text, _ := url.PathUnescape(encode(typed, "")) // cannot fail after encode
	return text
}

func appendAddresses(list []string, text string) ([]string, error) {
	if text == "" {
		return list, nil
	}
	for typed := range strings.SplitSeq(text, ",") {
		address, ok := parseAddress(strings.Trim(typed, " "))
		if !ok {
			return nil, invalid("must have addresses without names after mailto:, separated by commas, " +
				"such as mailto:ops@example.com,dev@example.com")
		}
		list = append(list, address)
	}
	return list, nil
}

// parseAddress checks an address and normalizes its domain. Only the receiving server may interpret the part before it.
func parseAddress(typed string) (address string, ok bool) {
	at := strings.LastIndexByte(typed, '@') + 1
	domain := typed[at:]
	if !strings.HasPrefix(domain, "[") {
		var err error
		if strings.ContainsFunc(domain, func(c rune) bool { return c > unicode.MaxASCII }) {
			domain, err = idna.Lookup.ToASCII(domain)
		}
		if domain = strings.ToLower(domain); err != nil || checkName(domain) != nil {
			return "", false
		}
	}
	address = typed[:at] + domain
	parsed, err := mail.ParseAddress(address)
	return address, err == nil && parsed.String() == "<"+address+">" && len(address) <= 254
}
