package web

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// Page returns the parameters limit and cursor.
func (r *Request) Page() (limit int, cursor []uint64, err error) {
	if limit, err = r.limit(); err != nil {
		return 0, nil, err
	}
	cursor, err = r.cursor()
	return limit, cursor, err
}

// PageBefore is like page, for lists whose cursor is one number. Without a cursor, before is 0.
func (r *Request) PageBefore() (limit int, before uint64, err error) {
	limit, cursor, err := r.Page()
	if len(cursor) > 0 {
		before = cursor[0]
	}
	return limit, before, err
}

func badCursor() error {
	return relay.Invalid("cursor", "is not a next_cursor of this list; start again without cursor")
}

// CursorOf returns a cursor, which is opaque to users and valid only for this list and tenant.
func (r *Request) CursorOf(positions ...uint64) string {
	return string(r.Node.Keyring.CursorCodec().Append(nil, r.Tenant, string(r.Path()), positions...))
}

// cursor returns the positions in the parameter cursor, or nil if there is none.
func (r *Request) cursor() ([]uint64, error) {
	s := string(r.QueryArgs().Peek("cursor"))
	if s == "" {
		return nil, nil
	}
	positions, ok := r.Node.Keyring.CursorCodec().Read(s, r.Tenant, string(r.Path()))
	if !ok {
		return nil, badCursor()
	}
	return positions, nil
}

func (r *Request) limit() (int, error) {
	p := Params{Request: r}
	n := p.number("limit", 50, 1, 200, "must be a whole number from 1 to 200")
	return n, p.Err
}

// Params reads the parameters that filter a list. After the first error, which err keeps, it reads nothing.
type Params struct {
	*Request
	Err error
}

// Get returns a parameter, or "" if it is not given.
func (p *Params) Get(name string) string {
	if p.Err != nil {
		return ""
	}
	return string(p.QueryArgs().Peek(name))
}

// Choice returns a parameter that must have one of some values, or "" if it is not given.
func (p *Params) Choice(name string, values ...string) string {
	v := p.Get(name)
	if last := len(values) - 1; v != "" && !slices.Contains(values, v) {
		p.Err = relay.Invalid(name, "must be "+strings.Join(values[:last], ", ")+" or "+values[last])
	}
	return v
}

// DeliveryStatus is Choice for the parameter status. It returns failed under its name in responses, dead, which the
// parameter may have too.
func (p *Params) DeliveryStatus(values ...string) string {
	if status := p.Get("status"); status == "failed" || status == "dead" {
		return "dead"
	}
	return p.Choice("status", values...)
}

func (p *Params) number(name string, otherwise, low, high int, rule string) int {
	v := p.Get(name)
	if v == "" {
		return otherwise
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < low || n > high {
		p.Err = relay.Invalid(name, rule)
	}
	return n
}

// ResponseCode returns 0 if the parameter is not given.
func (p *Params) ResponseCode() int {
	return p.number("response_code", 0, 100, 999, "must be an HTTP status code, such as 500")
}

var offsetWithoutPlus = regexp.MustCompile(`:[\d.]+ +\d`)

// Time returns a parameter in unix ms, or otherwise if it is not given.
func (p *Params) Time(name string, otherwise int64) int64 {
	v := p.Get(name)
	if v == "" {
		return otherwise
	}
	ms, err := decode.ParseTime(v, name)
	if err != nil && offsetWithoutPlus.MatchString(v) {
		err = relay.Invalid(name, "must be an RFC 3339 time or Unix seconds; a + in a URL means a space, so write %2B")
	}
	p.Err = err
	return ms
}

// TimeRange returns the parameters since and until.
func (p *Params) TimeRange() (since, until int64) {
	since = p.Time("since", 0)
	until = p.Time("until", math.MaxInt64)

	// A program that polls may start just after its end, and expects an empty page. Otherwise the ends were swapped.
	const toleranceMS = 60_000
	if p.Err == nil && until < since-toleranceMS {
		p.Err = relay.Invalid("until", "must not be before since")
	}
	return since, until
}

// EventID returns the parameter event_id, or "" if it is not given.
func (p *Params) EventID() string {
	id := p.Get("event_id")
	if id != "" && !relay.ValidID(id) {
		p.Err = relay.Invalid("event_id", "must be the id of an event: up to 128 letters, digits, _ and -")
	}
	return id
}

// Customer returns the parameter customer, or "" if it is not given.
func (p *Params) Customer() string {
	customer := p.Get("customer")
	if customer != "" && !relay.ValidCustomer(customer) {
		p.Err = relay.Invalid("customer", relay.InvalidCustomer)
	}
	return customer
}

// Text returns the text of a search in lower case.
func (p *Params) Text() string {
	text := p.Get("text")
	if len(text) > maxText || !utf8.ValidString(text) {
		p.Err = relay.Invalid("text", fmt.Sprintf("must be valid UTF-8 of at most %d bytes", maxText))
	}
	return strings.ToLower(text)
}

// maxText limits the text of a search, in bytes.
const maxText = 200

// ScanLimit limits how many rows of a partition one request for a filtered log reads. The cursor continues after them.
const ScanLimit = 20_000
