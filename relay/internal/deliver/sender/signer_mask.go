package sender

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// minSignature is the length of the shortest signature, that of SHA-1 in Base64.
const minSignature = 28

// requestSecrets returns the secrets of the request in b that its response may repeat.
func (s *signer) requestSecrets(d *relay.AttemptDetails, b *Buffers) []string {
	secrets := b.secrets
	if b.request.Path != "" {
		secrets = append(secrets, destination.MaskedParts(b.request.Path)...)
	}
	long := func(header [2]string) bool { return len(header[1]) >= minSignature && header[0] != "Date" }
	if len(d.ResponseBody) >= minSignature || slices.ContainsFunc(d.ResponseHeaders, long) { // most are shorter
		secrets = s.appendSignatures(secrets, string(b.request.HeaderLines))
	}
	return secrets
}

// appendSignatures appends the signatures in the header lines of a request. With one of them, a reader of the log could
// send the request again.
func (s *signer) appendSignatures(dst []string, lines string) []string {
	names := []string{s.names.signature, s.names.nextSignature, "webhook-signature"}
	if s.added != nil {
		names = append(names, s.added.form.Headers()...)
	}
	for line := range strings.SplitSeq(lines, "\r\n") {
		name, value, _ := strings.Cut(line, ": ")
		if !slices.Contains(names, name) {
			continue
		}
		for part := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == ' ' || r == ',' }) {
			if len(part) >= minSignature {
				dst = append(dst, part)
			}
		}
	}
	return dst
}
