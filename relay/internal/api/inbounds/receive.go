package inbounds

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/content"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// unsignedBody is how much is read of a request that can only be a ping or be refused.
const unsignedBody = 16 << 10

func (s *Service) maxBody() int { return web.EventBody(s.MaxEventBytes) }

// target returns the endpoint of a request, or nil, and the request without its body. A slash at the end of the path
// is ignored.
func (s *Service) target(header *fasthttp.RequestHeader) (*inbound.Endpoint, *inbound.Request) {
	path, query, _ := bytes.Cut(header.RequestURI(), []byte("?"))
	id, ok := bytes.CutPrefix(path, []byte(Path+"/"))
	if !ok {
		return nil, nil
	}

	r := &inbound.Request{Method: string(header.Method()), Header: header, Query: query}
	if len(query) > 0 {
		var args fasthttp.Args
		args.ParseBytes(query)
		r.Token = args.Peek("token")
	}
	return s.Endpoints.ByID(string(bytes.TrimSuffix(id, []byte("/")))), r
}

// BodyLimit returns how much is read of a request's body.
func (s *Service) BodyLimit(header *fasthttp.RequestHeader) int { return s.bodyLimit(s.target(header)) }

func (s *Service) bodyLimit(e *inbound.Endpoint, r *inbound.Request) int {
	if e == nil || e.CheckHead(r, s.Now()) != nil {
		return unsignedBody
	}
	return s.maxBody()
}

// received is a request to an endpoint that exists.
type received struct {
	Handler
	endpoint *inbound.Endpoint
	record   inbound.Record
	deadline time.Time // until which it may wait for the plugin and the cluster
	isRetry  bool      // of a kept request
}

// Receive reads and answers a request of a provider. It reports whether that was verified.
func (h Handler) Receive() (verified bool) {
	e, request := h.target(h.Header())
	from := budget.Sender{Outside: true}
	if e != nil {
		from.Tenant = e.Tenant
	}

	readErr := h.ReadBody(h.bodyLimit(e, request), from)
	if e == nil {
		h.failUnverified(relay.NotFound("no such inbound endpoint; check the URL"))
		if h.IsPost() || h.IsPut() {
			h.CountRefused(nil, h.ErrorCode)
		}
		return false
	}

	r := received{Handler: h, endpoint: e, deadline: h.Began.Add(e.MaxWait())}
	request.Body = h.PostBody()
	r.record.Bytes = max(len(request.Body), h.Header().ContentLength())
	if errors.Is(readErr, budget.ErrFull) {
		r.failToStore(readErr)
	} else if readErr != nil {
		r.refuse(r.whyUnread(request, readErr))
	} else if refusal := r.answer(request); refusal != nil {
		r.refuse(refusal)
	}

	// This precedes the record, whose time must not be before the start of the count.
	r.countRefused(request)

	r.record.At = h.Now().UnixMicro()
	r.record.Status = h.Response.StatusCode()
	r.record.Address = h.ClientAddress()
	e.Add(r.record)
	return r.record.IsVerified()
}

// countRefused counts the request if it was refused. An unverified one may be a stranger's, so it counts as unsigned.
func (r *received) countRefused(request *inbound.Request) {
	if r.ErrorCode == "" || r.record.Result == inbound.WrongMethod { // a browser sends no event
		return
	}

	// A provider's event that is too large can't be verified either, but is lost.
	largeEvent := r.record.Result == inbound.TooLarge && r.endpoint.CheckHead(request, r.Now()) == nil
	switch {
	case r.record.Result == inbound.PluginFailed:
		r.CountRefused(r.endpoint, string(inbound.PluginFailed))
	case largeEvent, r.record.Result == inbound.NotStored:
		r.CountRefused(r.endpoint, r.ErrorCode)
	default:
		r.CountRefused(r.endpoint, relay.CodeUnauthorized)
	}
}

// errOutdated doesn't say more, because anybody may read it.
var errOutdated = relay.TryAgain(1, "the node is not ready")

// failUnverified responds with an error, unless the node may have missed a new endpoint or secret.
func (h Handler) failUnverified(err error) {
	if h.Lease.CheckLease() != nil {
		err = errOutdated
	}
	h.Fail(err)
}

func (r *received) whyUnread(request *inbound.Request, err error) *inbound.Refusal {
	if !errors.Is(err, fasthttp.ErrBodyTooLarge) {
		return &inbound.Refusal{Result: inbound.Incomplete, Message: "the body was cut off, or took too long to arrive"}
	}

	refusal := r.endpoint.CheckHead(request, r.Now())
	if refusal == nil || r.Header().ContentLength() > r.maxBody() {
		return r.tooLarge()
	}
	return refusal
}

func (r *received) tooLarge() *inbound.Refusal {
	return &inbound.Refusal{
		Result:  inbound.TooLarge,
		Message: fmt.Sprintf("the body is too large for an event of %d bytes (--max-event-bytes)", r.MaxEventBytes),
	}
}

// answer responds to a request that has arrived, or returns its refusal.
func (r *received) answer(request *inbound.Request) *inbound.Refusal {
	// Mailchimp and Mandrill check a URL with GET or HEAD before they save it, and Vonage sends its events with GET.
	isWrite := r.IsPost() || r.IsPut()
	isTokenRead := (r.IsGet() || r.IsHead()) && r.endpoint.UsesToken() && r.endpoint.CheckHead(request, r.Now()) == nil
	isForPlugin := !isWrite && r.endpoint.Plugin != nil && !lacksCredentials(r.endpoint.CheckHead(request, r.Now()))
	if !isWrite && !isTokenRead && !isForPlugin {
		return r.wrongMethod()
	}
	if pong := r.endpoint.Ping(request); pong != nil {
		r.answerPing(pong)
		return nil
	}

	verified, refusal := r.endpoint.Verify(request, r.Now())
	if refusal != nil {
		return refusal
	}

	defer func() { r.record.Warnings = verified.Warnings }()

	err := r.unpack(verified)
	if errors.Is(err, content.ErrTooLarge) {
		return r.tooLarge()
	}
	if err != nil {
		r.failToStore(err)
		return nil
	}
	call := r.parse(verified)

	// The call may wait for some time, and has its own copy.
	request.Body = nil
	r.RequestCtx.Request.ReleaseBody(unsignedBody)

	return r.answerCall(call)
}

// answerCall responds to a parsed request with the endpoint's current plugin, or returns its refusal.
func (r *received) answerCall(call *inbound.Call) *inbound.Refusal {
	if call.IsEvent {
		if err := r.useCurrentEndpoint(); err != nil {
			r.record.Event = call.Usual.Type
			r.failToStore(err)
			return nil
		}
	}
	if r.endpoint.Plugin != nil {
		return r.answerWithPlugin(call)
	}

	outcome := call.WithoutPlugin()
	if !r.hasTooLarge(outcome) {
		return r.answerOutcome(call, outcome)
	}

	refusal := r.tooLarge()
	if r.keep(call, "", refusal.Message+"; attach a plugin that splits or shortens it, and retry") {
		return nil
	}
	return refusal
}

// useCurrentEndpoint waits until the node has all changes of the endpoint. A node that was cut off may not know a new
// plugin yet, and would store the whole body as soon as it is back.
//
// Storing needs the same lease and waits as long, so this refuses no request that could have been stored.
func (r *received) useCurrentEndpoint() error {
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		err := r.Lease.CheckLease()
		if err == nil {
			break
		}
		if !r.waitToRetry(pause) {
			return err
		}
	}

	if current := r.Endpoints.ByID(r.endpoint.ID); current != nil {
		r.endpoint = current
	}
	return nil
}

// lacksCredentials reports whether a request is refused because it has neither a signature nor a token.
func lacksCredentials(refusal *inbound.Refusal) bool {
	return refusal != nil && refusal.Result == inbound.NoSignature
}

func (r *received) wrongMethod() *inbound.Refusal {
	r.Response.Header.Set("Allow", "POST, PUT")

	message := "the method must be POST; a browser has opened the URL, or a redirect has changed the method"
	if r.endpoint.Plugin != nil {
		message += ". A handshake needs the token, and a response from the plugin"
	}
	return &inbound.Refusal{Result: inbound.WrongMethod, Message: message}
}

// answerOutcome stores the events of a request and responds, or returns its refusal.
func (r *received) answerOutcome(call *inbound.Call, o *inbound.Outcome) *inbound.Refusal {
	switch {
	case o.Result == inbound.WrongMethod:
		return r.wrongMethod()
	case o.Result == inbound.Ping:
		r.answerPing(&inbound.Pong{})
	case len(o.Events) == 0:
		r.record.Result = o.Result
		r.answerCounts(0, 0)
	default:
		if stored := r.publish(call, o.Events); !stored {
			return nil
		}
	}

	for _, header := range o.Headers {
		r.Response.Header.Set(header[0], header[1])
	}
	if o.Response != nil {
		r.respondAsPlugin(o.Response)
	}
	return nil
}

func (s *Service) hasTooLarge(o *inbound.Outcome) bool {
	return slices.ContainsFunc(o.Events, s.isTooLarge)
}

func (s *Service) isTooLarge(e *relay.Event) bool { return s.Intake.DeliveredSize(e) > s.MaxEventBytes }

// unpack waits until the node has the memory to process a body, and decompresses it.
func (r *received) unpack(v *inbound.Verified) error {
	tenant := r.endpoint.Tenant
	codings := strings.ToLower(string(r.Header().ContentEncoding()))
	if codings == "" && len(v.Body) <= budget.SmallBody {
		return nil
	}
	if codings == "" {
		return r.Claim().Process(tenant, budget.Event, len(v.Body))
	}

	var tooLarge error
	err := r.Claim().Unpack(tenant, budget.Event, len(v.Body), r.maxBody(), func(limit int) (int, bool) {
		turn := r.Cores.TakeIfLarge(tenant, r.maxBody()) // a decoder needs memory of its own
		defer turn.End()

		plain, err := content.Decompress(v.Body, codings, limit)
		if errors.Is(err, content.ErrTooLarge) {
			tooLarge = err
			return 0, false
		}

		tooLarge = nil
		if err == nil { // otherwise the event has the bytes that were sent
			v.Body = plain
		}
		return len(v.Body), true
	})
	return cmp.Or(err, tooLarge)
}

func (r *received) parse(v *inbound.Verified) *inbound.Call {
	turn := r.Cores.TakeIfLarge(r.endpoint.Tenant, len(v.Body))
	defer turn.End()
	return v.NewCall()
}

func (r *received) answerPing(pong *inbound.Pong) {
	if pong.Header != "" {
		r.Response.Header.Set(pong.Header, pong.Value)
	}
	r.record.Result = inbound.Ping
	r.Respond(200, []byte(`{"success":true,"data":{"ping":true}}`))
}

// answerStored responds with a receipt. Ids and types have no characters that JSON would have to escape.
func (r *received) answerStored(events []*relay.Event, added int) {
	id := events[0].ID
	duplicate := added == 0

	r.record.EventID = id
	r.record.Events = len(events)
	r.record.Result = inbound.Accepted
	if duplicate {
		r.record.Result = inbound.Duplicate
	}

	if len(events) > 1 {
		r.answerCounts(len(events), len(events)-added)
		return
	}

	b := make([]byte, 0, 192)
	b = append(append(b, `{"success":true,"data":{"id":"`...), id...)
	b = append(append(b, `","event":"`...), r.record.Event...)
	b = strconv.AppendBool(append(b, `","duplicate":`...), duplicate)
	r.Respond(200, append(b, "}}"...))
}

func (r *received) answerCounts(events, duplicates int) {
	r.Respond(200, fmt.Appendf(nil, `{"success":true,"data":{"events":%d,"duplicates":%d}}`, events, duplicates))
}

func (r *received) refuse(refusal *inbound.Refusal) {
	code := relay.CodeUnauthorized
	switch refusal.Result {
	case inbound.WrongMethod:
		code = web.CodeMethod
	case inbound.TooLarge:
		code = relay.CodeTooLarge
	case inbound.Incomplete:
		code = web.CodeSlow
	}

	r.record.Result = refusal.Result
	r.record.Message = refusal.Message
	r.failUnverified(&relay.Error{Code: code, Message: refusal.Message})

	// Amazon SNS sends its password only after this challenge.
	if r.Response.StatusCode() == 401 && r.endpoint.UsesToken() && r.endpoint.TokenHeader == "" {
		r.Response.Header.Set("WWW-Authenticate", `Basic realm="inbound endpoint"`)
		r.Response.Header.Add("WWW-Authenticate", "Bearer")
	}
}
