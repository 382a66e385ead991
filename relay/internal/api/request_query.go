package api

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// page returns the parameters limit and cursor.
func (r *request) page() (limit int, cursor []uint64, err error) {
	if limit, err = r.limit(); err != nil {
		return 0, nil, err
	}
	cursor, err = r.cursor()
	return limit, cursor, err
}

// pageBefore is like page, for lists whose cursor is one number. Without a cursor, before is 0.
func (r *request) pageBefore() (limit int, before uint64, err error) {
	limit, cursor, err := r.page()
	if len(cursor) > 0 {
		before = cursor[0]
	}
	return limit, before, err
}

func badCursor() error {
	return relay.Invalid("cursor", "is not a next_cursor of this list; start again without cursor")
}

// cursorOf returns a cursor, which is opaque to users and valid only for this list and tenant.
func (r *request) cursorOf(positions ...uint64) string {
	return string(r.opt.Keyring.CursorCodec().Append(nil, r.tenant, string(r.Path()), positions...))
}

// cursor returns the positions in the parameter cursor, or nil if there is none.
func (r *request) cursor() ([]uint64, error) {
	s := string(r.QueryArgs().Peek("cursor"))
	if s == "" {
		return nil, nil
	}
	positions, ok := r.opt.Keyring.CursorCodec().Read(s, r.tenant, string(r.Path()))
	if !ok {
		return nil, badCursor()
	}
	return positions, nil
}

// parseTime parses an RFC 3339 time or unix seconds. The result is in unix ms.
func parseTime(s, name string) (int64, error) {
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && n > -1<<40 && n < 1<<40 {
		return n * 1000, nil
	}
	return parseDate(s, name)
}

func parseDate(s, name string) (int64, error) {
	t, err := time.Parse(time.RFC3339, strings.ToUpper(s)) // RFC 3339 allows a lower-case t and z
	if err != nil {
		return 0, relay.Invalid(name, "must be an RFC 3339 time such as 2025-01-16T10:30:00Z, or Unix seconds as a number")
	}
	return t.UnixMilli(), nil
}

func (r *request) limit() (int, error) {
	p := params{request: r}
	n := p.number("limit", 50, 1, 200, "must be a whole number from 1 to 200")
	return n, p.err
}

// params reads the parameters that filter a list. After the first error, which err keeps, it reads nothing.
type params struct {
	*request
	err error
}

// get returns a parameter, or "" if it is not given.
func (p *params) get(name string) string {
	if p.err != nil {
		return ""
	}
	return string(p.QueryArgs().Peek(name))
}

// choice returns a parameter that must have one of some values, or "" if it is not given.
func (p *params) choice(name string, values ...string) string {
	v := p.get(name)
	if last := len(values) - 1; v != "" && !slices.Contains(values, v) {
		p.err = relay.Invalid(name, "must be "+strings.Join(values[:last], ", ")+" or "+values[last])
	}
	return v
}

func (p *params) number(name string, otherwise, low, high int, rule string) int {
	v := p.get(name)
	if v == "" {
		return otherwise
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < low || n > high {
		p.err = relay.Invalid(name, rule)
	}
	return n
}

// responseCode returns 0 if the parameter is not given.
func (p *params) responseCode() int {
	return p.number("response_code", 0, 100, 999, "must be an HTTP status code, such as 500")
}

func (p *params) time(name string, otherwise int64) int64 {
	v := p.get(name)
	if v == "" {
		return otherwise
	}
	ms, err := parseTime(v, name)
	if err != nil && strings.Contains(v, " ") {
		err = relay.Invalid(name, "must be an RFC 3339 time or Unix seconds; a + in a URL means a space, so write %2B")
	}
	p.err = err
	return ms
}

// timeRange returns the parameters since and until.
func (p *params) timeRange() (since, until int64) {
	return p.time("since", 0), p.time("until", math.MaxInt64)
}

// customer returns the parameter customer, or "" if it is not given.
func (p *params) customer() string {
	customer := p.get("customer")
	if customer != "" && !relay.ValidCustomer(customer) {
		p.err = relay.Invalid("customer", invalidCustomer)
	}
	return customer
}

// text returns the text of a search in lower case.
func (p *params) text() string {
	text := p.get("text")
	if len(text) > maxText || !utf8.ValidString(text) {
		p.err = relay.Invalid("text", fmt.Sprintf("must be valid UTF-8 of at most %d bytes", maxText))
	}
	return strings.ToLower(text)
}

// eventType returns the parameter event. A deleted type is accepted if it still has events.
func (p *params) eventType() string {
	name := p.get("event")
	if _, known := p.eventTypes().types.Find(p.tenant, name); known || name == "" {
		return name
	}
	if p.opt.Types.Hidden(p.tenant, name) { // a customer must not learn that it has events
		p.err = p.eventTypes().unknownType(name)
		return name
	}
	readers, warnings, err := p.opt.Partitions.ReadBestEffort(context.Background())
	if err != nil || len(warnings) > 0 { // a partition that cannot be read may have events of this type
		p.err = err
		return name
	}
	for _, reader := range readers {
		if has, err := state.HasType(reader, p.tenant, name); err != nil || has {
			p.err = err
			return name
		}
	}
	p.err = p.eventTypes().unknownType(name)
	return name
}

// webhookArg returns the ordinal of the webhook in the parameter webhook_id, or 0 if there is none.
func (r *request) webhookArg() (ordinal uint32, err error) {
	id := string(r.QueryArgs().Peek("webhook_id"))
	if id == "" {
		return 0, nil
	}
	w := r.opt.Registry.Find(r.tenant, id)
	if w == nil {
		return 0, errNoWebhookID
	}
	return w.Ordinal, nil
}

var errNoWebhookID = &relay.Error{
	Code:    relay.CodeNotFound,
	Field:   "webhook_id",
	Message: "no such webhook; GET /api/webhooks lists yours",
}
