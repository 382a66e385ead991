package relay

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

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
