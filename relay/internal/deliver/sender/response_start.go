package sender

import (
	"bytes"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// maskMargin is how many bytes after relay.MaxResponseStart are searched too, so that a secret that begins before the
// limit is recognized. It is longer than any escape sequence.
const maskMargin = 32

// maskedResponse is the start of a response before and after it was masked.
type maskedResponse struct {
	raw   []byte
	cut   bool // the response had more than raw
	start relay.ResponseStart
}

// ResponseStart returns the start of the last attempt's response with its secrets masked, or nil if it had no body.
//
// Most receivers always answer the same. Such a response is masked only once, because it can't repeat a secret that is
// new in this request.
func (b *Buffers) ResponseStart(w *Webhook, masker func() destination.Masker) *relay.ResponseStart {
	body := b.response.Body
	if len(body) == 0 {
		return nil
	}

	raw := body[:min(len(body), relay.MaxResponseStart+maskMargin)]
	cut := b.response.Truncated || len(raw) < len(body)
	if last := w.lastResponse.Load(); last != nil && last.cut == cut && bytes.Equal(last.raw, raw) {
		return &last.start
	}

	r := &maskedResponse{raw: bytes.Clone(raw), cut: cut}
	r.start = b.maskStart(masker(), r.raw, cut)
	w.lastResponse.Store(r)
	return &r.start
}

func (b *Buffers) maskStart(m destination.Masker, raw []byte, cut bool) relay.ResponseStart {
	if cut && len(raw) > relay.MaxResponseStart {
		// Half of an escape sequence would keep the masker from recognizing the secret that it is part of.
		const safe = relay.MaxResponseStart + maskMargin/2
		if i := bytes.IndexAny(raw[min(safe, len(raw)):], `%&\`); i >= 0 {
			raw = raw[:safe+i]
		}
	}

	d := relay.AttemptDetails{ResponseBody: raw, Truncated: cut}
	b.response.VisitHeader(func(k, v []byte) {
		if bytes.EqualFold(k, []byte("Content-Encoding")) || bytes.EqualFold(k, []byte("Transfer-Encoding")) {
			d.ResponseHeaders = append(d.ResponseHeaders, [2]string{string(k), string(v)})
		}
	})
	b.mask(m, &d)

	body := d.ResponseBody[:min(len(d.ResponseBody), relay.MaxResponseStart)]
	return relay.ResponseStart{Body: body, Truncated: cut || len(body) < len(d.ResponseBody)}
}
