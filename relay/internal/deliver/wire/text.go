package wire

import (
	"errors"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/content"
)

// MaxText is the longest body that Text reads, in bytes. The limit holds before and after decompression.
const MaxText = 1 << 20

// The errors of Text and Whole.
var (
	ErrTextTooLong = errors.New("the response is too long: the limit is 1 MiB")
	ErrIncomplete  = errors.New("the response is incomplete")
	errBinary      = errors.New("the response is not text")
	errCompressed  = errors.New("the response can't be decompressed; turn the server's compression off")
)

// Text returns the whole body, decompressed and in UTF-8. The request's BodyLimit should be MaxText.
func (r *Response) Text() (string, error) {
	contentType, body, err := r.Whole()
	if err != nil {
		return "", err
	}

	text, isText := content.Text(contentType, body)
	if !isText {
		return "", errBinary
	}
	return text, nil
}

// Whole returns the whole body, decompressed. The request's BodyLimit should be MaxText.
func (r *Response) Whole() (contentType string, body []byte, err error) {
	if r.Truncated && len(r.Body) >= MaxText {
		return "", nil, ErrTextTooLong
	}
	if r.Truncated {
		return "", nil, ErrIncomplete
	}

	var codings string
	r.VisitHeader(func(name, value []byte) {
		switch strings.ToLower(string(name)) {
		case "content-type":
			contentType = string(value)
		case "content-encoding", "transfer-encoding":
			codings += "," + strings.ToLower(string(value))
		}
	})

	body, err = content.Decompress(r.Body, codings, MaxText)
	if errors.Is(err, content.ErrTooLarge) {
		return "", nil, ErrTextTooLong
	}
	if err != nil {
		return "", nil, errCompressed
	}
	return contentType, body, nil
}
