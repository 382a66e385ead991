package relay

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// Failure is a delivery in the dead-letter queue.
type Failure struct {
	ID         string // fail_ + 32 hex
	Sequence   uint64
	QueueIndex uint64 // position in the webhook's dead-letter queue, in the order of failing
	Webhook    uint32
	EventID    string
	EventType  string
	Attempts   int
	StatusCode int
	Error      string
	State      State // Dead, Replaying, or Succeeded ("replayed")
	CreatedAt  int64 // of the event, unix seconds
	FailedAt   int64 // unix ms
	// Outage is set with Dead if the delivery will be resent automatically, and with Succeeded if that has happened.
	Outage    bool `since:"7"`
	Dismissed bool `since:"9"` // it is Dead, and a user has decided that it needs no attention
}

// Open reports whether the failure has not been resent or dismissed.
func (f *Failure) Open() bool { return f.State == Dead && !f.Dismissed }

// AwaitsResend reports whether the failure will be resent automatically, as long as its webhook has AutoReplay.
func (f *Failure) AwaitsResend() bool { return f.State == Dead && f.Outage }

// ResentAutomatically reports whether an automatic resend has ended the failure. A replay by its id still sends it.
func (f *Failure) ResentAutomatically() bool { return f.State == Succeeded && f.Outage }

// GivenUp is the error of a failure that a user has made of a waiting delivery.
const GivenUp = string(AttemptGivenUp) + ": a user gave it up"

// DeletedFailures counts failures that were deleted although nobody had replayed them, so their events never arrive.
// It includes Unsent events. The count starts again after a day without such a deletion.
type DeletedFailures struct {
	Reason string `json:"reason"`
	Count  int    `json:"count"`
	Since  int64  `json:"since"` // unix ms
	Until  int64  `json:"until"`
}

// Reasons for which failures are deleted.
const (
	DeletedForSpace    = "disk_space"
	DeletedByAge       = "retention"
	DeletedWithWebhook = "webhook_deleted"
)

// Recent reports whether the last deletion was at most a day before a time (unix ms).
func (d *DeletedFailures) Recent(now int64) bool { return now-d.Until <= 24*3600*1000 }

// FailureCause selects failures by their last response and error. A zero field selects any.
type FailureCause struct {
	ResponseCode int
	Error        string // a code such as timeout, or a whole error, whose numbers may differ
	Digest       string // of a whole error; if it is set, Error is ignored
}

// Matches reports whether a failure has this cause.
func (c FailureCause) Matches(f *Failure) bool {
	if c.ResponseCode != 0 && c.ResponseCode != f.StatusCode {
		return false
	}
	if c.Digest != "" {
		return c.Digest == errorDigest(f.Error)
	}
	if c.Error == "" || c.Error == f.Error {
		return true
	}

	wanted := ParseAttemptError(c.Error)
	if ParseAttemptError(f.Error).FullCode() != wanted.FullCode() {
		return false
	}
	return wanted.Explanation() == "" || CommonError(c.Error) == CommonError(f.Error)
}

func errorDigest(err string) string {
	sum := sha256.Sum256([]byte(CommonError(err)))
	return hex.EncodeToString(sum[:8])
}

// CommonError returns what errors of attempts with the same cause have in common: the code and the detail, with "#"
// instead of each word that has a digit, such as an address, a duration or an id. The detail of an HTTP status is
// left out, because it is only advice.
func CommonError(err string) string {
	e := ParseAttemptError(err).WithoutItemResult()
	e.Advice = ""
	explanation := e.Explanation()
	if explanation == "" || e.Code == AttemptStatus {
		return e.FullCode()
	}

	words := strings.Fields(explanation)
	for i, word := range words {
		plugin := i == 0 && e.InPlugin() // its name and version
		if !plugin && strings.ContainsAny(word, "0123456789") {
			words[i] = "#"
		}
	}
	return e.FullCode() + ": " + strings.Join(words, " ")
}

// WithoutQuotes is AttemptError.WithoutQuote for a stored error.
func WithoutQuotes(err string) string {
	if e := ParseAttemptError(err); e.Quote != nil {
		return e.WithoutQuote().String()
	}
	return err
}
