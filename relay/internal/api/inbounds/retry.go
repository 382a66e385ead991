package inbounds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

const (
	// retryTime is how long a request starts further kept ones, and retryWait how long one of them may wait. Together
	// they must end before a client gives up, which is after 30 s by default.
	retryTime = 5 * time.Second
	retryWait = 15 * time.Second

	shownFailures = 10
	// maxBlocked is how many ordering keys fit into a cursor. With more, all further requests with a key wait.
	maxBlocked = 2000
)

// Releaser deletes kept requests. partition.Events implements it.
type Releaser interface {
	ReleaseKept(ctx context.Context, partition int, sequences []uint64) error
}

// retryJSON is the result of one request that retries kept ones.
type retryJSON struct {
	Retried    int           `json:"retried"`
	Events     int           `json:"events"`
	Failed     int           `json:"failed"`
	Waiting    int           `json:"waiting"`
	Failures   []failureJSON `json:"failures"`
	NextCursor *string       `json:"next_cursor"`
}

type failureJSON struct {
	EventID string `json:"event_id"`
	Reason  string `json:"reason"`
}

// retry is a pass over the kept requests of an endpoint. It may be repeated or run twice at once, because each request
// has an id, and is released only after its events are stored.
type retry struct {
	Handler
	endpointID string
	result     retryJSON

	stopAt  time.Time // zero: no request has had its turn in this step
	last    keptPlace // of the last request that has had its turn
	blocked []uint64  // hashes of the ordering keys of requests that have failed again
}

// Retry serves POST /api/inbound/{id}/retry.
func (h Handler) Retry(e *inbound.Endpoint) error {
	r := retry{Handler: h, endpointID: e.ID}
	r.result.Failures = []failureJSON{}
	if err := h.ReadOptionalFields(r.read); err != nil {
		return err
	}
	if r.last == (keptPlace{}) {
		if err := h.RecordAudit(e.Name); err != nil {
			return err
		}
	}

	for page, err := range keptPages(context.Background(), h.Node, e, r.last) {
		if err == nil {
			err = r.runPage(page)
		}
		if err != nil {
			return asUnfinished(err)
		}

		if r.isOutOfTime() {
			numbers := append([]uint64{uint64(r.last.partition), r.last.sequence}, r.blocked...)
			cursor := h.Node.Keyring.CursorCodec().Append(nil, h.Tenant, r.purpose(), numbers...)
			r.result.NextCursor = new(string(cursor))
			break
		}
	}
	return h.Succeed(200, r.result)
}

func (r *retry) purpose() string { return "retry " + r.endpointID }

func (r *retry) read(key string, raw []byte) error {
	if key != "cursor" {
		return decode.UnknownField(key, "cursor")
	}

	var cursor string
	if err := decode.OptionalString(raw, key, &cursor, web.SmallBody); err != nil || cursor == "" {
		return err
	}
	numbers, ok := r.Node.Keyring.CursorCodec().Read(cursor, r.Tenant, r.purpose())
	if !ok || len(numbers) < 2 {
		return relay.Invalid(key, "is not the next_cursor of a retry at this endpoint; start again without cursor")
	}

	r.last = keptPlace{int(numbers[0]), numbers[1]}
	r.blocked = numbers[2:]
	return nil
}

func (r *retry) isOutOfTime() bool { return !r.stopAt.IsZero() && time.Now().After(r.stopAt) }

// runPage gives the requests of a page their turns, and releases those that have passed.
func (r *retry) runPage(page keptPage) (err error) {
	var passed []uint64
	for _, request := range page.requests {
		if r.isOutOfTime() || err != nil {
			break
		}

		r.last = keptPlace{page.partition, request.Sequence}
		if r.stopAt.IsZero() {
			r.stopAt = time.Now().Add(retryTime)
		}

		var hasPassed bool
		hasPassed, err = r.runRequest(request)
		if hasPassed {
			passed = append(passed, request.Sequence)
		}
	}

	r.result.Retried += len(passed)
	return cmp.Or(err, r.Kept.ReleaseKept(context.Background(), page.partition, passed))
}

// runRequest stores the events of the request at r.last, and reports whether it need not be kept any more.
func (r *retry) runRequest(request keptRequest) (passed bool, _ error) {
	e := r.Endpoints.ByID(r.endpointID)
	if e == nil {
		return false, relay.NotFound("no such inbound endpoint; it was deleted")
	}

	call := e.OpenKept(request.Sealed)
	if call == nil {
		r.fail(request, "the request can't be decrypted, because a secret.key was lost")
		return false, nil
	}

	hasKey := call.Usual.OrderingKey != ""
	key := relay.OrderingGroup(call.Usual.OrderingKey)
	if hasKey && (len(r.blocked) == maxBlocked || slices.Contains(r.blocked, key)) {
		r.result.Waiting++
		return false, nil
	}

	// The request may have been erased since its page was read.
	if isKept, err := askAt(context.Background(), r.Node, e, isKeptQuery, r.last); err != nil || !isKept {
		return false, err
	}

	one := received{Handler: r.Handler, endpoint: e, deadline: time.Now().Add(retryWait), isRetry: true}
	added, failure, err := one.storeKept(call)
	r.result.Events += added
	if failure == "" {
		return err == nil, err
	}

	r.fail(request, failure)
	if hasKey {
		r.blocked = append(r.blocked, key)
	}
	return false, nil
}

func (r *retry) fail(request keptRequest, reason string) {
	r.result.Failed++
	if len(r.result.Failures) < shownFailures {
		r.result.Failures = append(r.result.Failures, failureJSON{request.EventID, reason})
	}
}

// storeKept translates a kept request and stores its events. failure says why the plugin has not translated it. An
// error means that the node or the cluster is the cause.
func (r *received) storeKept(call *inbound.Call) (added int, failure string, err error) {
	if err := r.useCurrentEndpoint(); err != nil {
		return 0, "", err
	}

	if r.endpoint.Plugin == nil {
		return 0, "", errRetryWithoutPlugin
	}

	outcome, ref, err := r.translate(call)
	switch cause, failed := errors.AsType[*inbound.PluginError](err); {
	case failed && cause.Temporary:
		return 0, "", &relay.Error{Code: relay.CodeUnavailable, Message: "the plugin " + ref + " " + cause.Summary}
	case failed:
		return 0, "the plugin " + ref + " " + cause.Summary, nil
	case outcome.Result == inbound.Rejected: // the sender has got 200, and will never know
		return 0, "the plugin " + ref + " has rejected the request; to drop it, return no events and no 4xx", nil
	case r.hasTooLarge(outcome):
		return 0, fmt.Sprintf("an event has more than %d bytes (--max-event-bytes)", r.MaxEventBytes), nil
	case len(outcome.Events) == 0:
		return 0, "", nil
	}

	added, err = r.storeEvents(call.Verified, outcome.Events)
	if err == nil && call.HasLeftOut() {
		return added, inbound.WarnOtherData.Message, nil
	}
	return added, "", err
}

var errRetryWithoutPlugin = relay.Conflict(
	"the endpoint has no plugin, but a kept request is too large, or has data that a plugin was to remove; " +
		"attach one, even if it changes nothing")

// asUnfinished replaces the advice of an error that is meant for publishers.
func asUnfinished(err error) error {
	e, ok := relay.AsError(err)
	if !ok || !isTemporary(e) {
		return err
	}

	cause, _, _ := strings.Cut(e.Message, ";")
	message := "the retry is not complete: " + cause + "; repeat it, which stores no event twice"
	return relay.TryAgain(1, message)
}
