package render

import (
	"bytes"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// InBatch reports whether the body of a request is sent as an item of a batch. chain may be nil.
func InBatch(w *relay.Webhook, chain *relay.ChainResult) bool {
	return w.Batch != nil && w.Batch.Takes(chain)
}

// ContentTypeOf returns the Content-Type of a webhook's requests, unless a plugin sets one.
func ContentTypeOf(w *relay.Webhook) string {
	if w.Batch != nil && w.Batch.Format == relay.BatchLines {
		return "application/x-ndjson"
	}
	return ContentType(w.Format)
}

// objectPath names the batches of a bucket that has no path for them.
const objectPath = "/{time}-" + relay.BatchID

// BatchOf returns the settings with which a webhook sends batches, or nil. In S3, a request replaces the object that
// has its path. A URL or a plugin can't tell two batches apart, so they always get a path there.
func BatchOf(w *relay.Webhook) *relay.Batch {
	isBucket := w.Auth != nil && w.Auth.Service == "s3"
	if w.Batch == nil || w.Batch.Path != "" || !isBucket {
		return w.Batch
	}

	b := *w.Batch
	b.Path = objectPath
	return &b
}

// BatchPath returns the path of the batch with an id that is sent at a time, for relay.JoinPath. It is "" if b has
// none. The time has no colons, because file systems and tools for object storage have trouble with them.
func BatchPath(b *relay.Batch, id string, at time.Time) string {
	if b.Path == "" {
		return ""
	}

	return strings.NewReplacer(
		"{date}", at.UTC().Format(time.DateOnly),
		"{time}", at.UTC().Format("20060102T150405.000Z"),
		relay.BatchID, id,
	).Replace(b.Path)
}

// BatchOverhead returns the most that a batch's body has beyond its items and one byte for each of them.
func BatchOverhead(b *relay.Batch) int { return 1 + max(len(b.Body)-len(relay.BatchItems), 0) }

// Batch returns the body of a batch with at least one item.
func Batch(b *relay.Batch, items ...[]byte) []byte {
	size := BatchOverhead(b)
	for _, item := range items {
		size += len(item) + 1
	}

	before, after, _ := strings.Cut(b.Body, relay.BatchItems)
	body := append(make([]byte, 0, size), before...)
	if b.Format == relay.BatchLines {
		body = appendLines(body, items)
	} else {
		body = appendArray(body, items)
	}
	return append(body, after...)
}

func appendLines(body []byte, items [][]byte) []byte {
	for _, item := range items {
		body = append(body, bytes.TrimSuffix(item, []byte("\n"))...)
		body = append(body, '\n')
	}
	return body
}

func appendArray(body []byte, items [][]byte) []byte {
	body = append(body, '[')
	for _, item := range items {
		body = append(body, item...)
		body = append(body, ',')
	}
	body[len(body)-1] = ']'
	return body
}
