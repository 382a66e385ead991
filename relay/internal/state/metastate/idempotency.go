package metastate

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// IdempotencyRecord belongs to an Idempotency-Key: first to a request in progress, then to its response. As a command
// it records the response. With Status 0 it releases the key, because the request changed nothing.
type IdempotencyRecord struct {
	Tenant     uint32       `json:"store"`
	Key        []byte       `json:"key"`     // a digest of the header
	Request    []byte       `json:"request"` // a digest of method, path and body
	Seed       relay.Sealed `json:"seed"`    // of the request's randomness, so that a repeated request does the same
	ReservedAt int64        `json:"reserved_at"`
	TakenAt    int64        `json:"taken_at"` // unix ms: when the request in progress claimed the key
	Status     int          `json:"status"`   // of HTTP
	Body       relay.Sealed `json:"body"`
	// OtherKey is the Key of the header's other form, with or without quotes. A claim finds a record under either.
	OtherKey []byte `json:"other_key,omitempty" since:"8,gateway"`
	// Content is like Request, but ignores the formatting of a JSON body and the order of its keys. Other bodies have
	// none. Two requests are the same if either digest is.
	Content []byte `json:"content,omitempty" since:"8,gateway"`
}

// ClaimIdempotencyKey claims a key in order to execute a request. If the key was claimed before, the result has its
// record: with the response, or with the seed of a request that was started and never finished.
type ClaimIdempotencyKey struct {
	IdempotencyRecord
	Stamp int64 `json:"stamp"` // unix ms
}

// Encode writes the command.
func (i *IdempotencyRecord) Encode() ([]byte, error)   { return encodeJSON(kindIdempotencyRecord, i) }
func (c *ClaimIdempotencyKey) Encode() ([]byte, error) { return encodeJSON(kindClaimIdempotencyKey, c) }

const (
	// idempotencyRetention is how long a key keeps its response.
	idempotencyRetention = 24 * 3600 * 1000
	// claimTimeout is how long a request blocks others with the same key. No request takes longer.
	claimTimeout = 5 * 60 * 1000
	// maxStaleDeletes bounds the old records that one command deletes. It is more than a command adds.
	maxStaleDeletes = 16
)

func keyIdempotency(tenant uint32, key []byte) []byte {
	return append(state.KeyByOrdinal(tableIdempotency, tenant), key...)
}

func keyClaimTime(reservedAt int64, recordKey []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{tableClaimTime}, uint64(reservedAt)), recordKey...)
}

func claimIdempotencyKey(w state.Batch, c *ClaimIdempotencyKey) (*Result, error) {
	if err := deleteStaleRecords(w, c.Stamp-idempotencyRetention); err != nil {
		return nil, err
	}
	row, err := findRecord(w, c)
	switch {
	case err != nil:
		return nil, err
	case row == nil:
		key, row := keyIdempotency(c.Tenant, c.Key), c.IdempotencyRecord
		row.ReservedAt, row.TakenAt, row.Status, row.OtherKey = c.Stamp, c.Stamp, 0, nil
		return &Result{}, cmp.Or(setJSON(w, key, &row), w.Set(keyClaimTime(c.Stamp, key), nil))
	case !bytes.Equal(row.Request, c.Request) && (len(c.Content) == 0 || !bytes.Equal(row.Content, c.Content)):
		return nil, relay.FieldConflict("Idempotency-Key",
			"this Idempotency-Key was used for a different request in the last 24 hours; use a new one")
	case row.Status != 0:
		return &Result{EarlierClaim: row}, nil
	case len(c.Seed.Nonce) > 0 && bytes.Equal(row.Seed.Nonce, c.Seed.Nonce):
		return &Result{}, nil // the command was repeated because its sender got no response
	case row.TakenAt > c.Stamp-claimTimeout:
		return nil, &relay.Error{
			Code:       relay.CodeConflict,
			Field:      "Idempotency-Key",
			Message:    "a request with this Idempotency-Key is still in progress",
			RetryAfter: 1,
		}
	}
	row.TakenAt = c.Stamp
	return &Result{EarlierClaim: row}, setJSON(w, keyIdempotency(row.Tenant, row.Key), row)
}

// findRecord returns the record of either form of a claimed key, or nil if there is none or it has expired.
func findRecord(r state.Reader, c *ClaimIdempotencyKey) (*IdempotencyRecord, error) {
	for _, key := range [][]byte{c.Key, c.OtherKey} {
		row, err := getJSON[IdempotencyRecord](r, keyIdempotency(c.Tenant, key))
		if err != nil || row != nil && row.ReservedAt > c.Stamp-idempotencyRetention {
			return row, err
		}
	}
	return nil, nil
}

// recordResponse stores the response of a request, or releases its key.
func recordResponse(w state.Batch, c *IdempotencyRecord) (*Result, error) {
	key := keyIdempotency(c.Tenant, c.Key)
	row, err := getJSON[IdempotencyRecord](w, key)
	if err != nil || row == nil || row.Status != 0 || !bytes.Equal(row.Request, c.Request) {
		return &Result{}, err
	}
	if c.Status == 0 {
		return &Result{}, cmp.Or(w.Delete(key), w.Delete(keyClaimTime(row.ReservedAt, key)))
	}
	row.Status, row.Body = c.Status, c.Body
	return &Result{}, setJSON(w, key, row)
}

// deleteStaleRecords deletes records that were claimed before a time (unix ms). If a key was claimed again since, its
// new record stays.
func deleteStaleRecords(w state.Batch, before int64) (err error) {
	var keys [][]byte
	for k := range state.Scan(w, []byte{tableClaimTime}, keyClaimTime(max(before, 0), nil), false, &err) {
		if keys = append(keys, bytes.Clone(k)); len(keys) >= maxStaleDeletes {
			break
		}
	}
	for _, stale := range keys {
		row, e := getJSON[IdempotencyRecord](w, stale[9:])
		if err = cmp.Or(err, e, w.Delete(stale)); row != nil && row.ReservedAt < before {
			err = cmp.Or(err, w.Delete(stale[9:]))
		}
	}
	return err
}

// ResponseKeys returns the ids of the keys that encrypt stored responses, with the time (unix ms) until which they are
// needed.
func ResponseKeys(r state.Reader) (until map[string]int64, err error) {
	until = map[string]int64{}
	err = eachJSON(r, tableIdempotency, func(a *IdempotencyRecord) {
		for _, id := range []string{a.Seed.KeyID, a.Body.KeyID} {
			until[id] = max(until[id], a.ReservedAt+idempotencyRetention)
		}
	})
	return until, err
}
