package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"

	"github.com/omnisales/edgerelay/cluster/codec"
)

// Scan returns the rows with lower <= key < upper, in descending order if reverse is set. Key and value are valid only
// until the next row. An error ends the rows. It is stored in err, unless that has an earlier one.
func Scan(r Reader, lower, upper []byte, reverse bool, err *error) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		scanErr := r.Scan(lower, upper, reverse, yield)
		*err = cmp.Or(*err, scanErr)
	}
}

// Rows is scan for rows that decode decodes.
func Rows[T any](r Reader, lower, upper []byte, reverse bool, decode func([]byte) (T, error), err *error) iter.Seq2[[]byte, T] {
	return func(yield func(key []byte, row T) bool) {
		var rowErr error
		scanErr := r.Scan(lower, upper, reverse, func(k, v []byte) bool {
			var row T
			if row, rowErr = decode(v); rowErr != nil {
				return false
			}
			return yield(k, row)
		})
		*err = cmp.Or(*err, scanErr, rowErr)
	}
}

// FirstRow returns the first row with lower <= key < upper, or the last one if reverse is set. key is nil if there is
// none.
func FirstRow(r Reader, lower, upper []byte, reverse bool) (key, value []byte, err error) {
	err = r.Scan(lower, upper, reverse, func(k, v []byte) bool {
		key, value = bytes.Clone(k), bytes.Clone(v)
		return false
	})
	return key, value, err
}

// HasKeys reports whether there is any key with lower <= key < upper.
func HasKeys(r Reader, lower, upper []byte) (bool, error) {
	key, _, err := FirstRow(r, lower, upper, false)
	return key != nil, err
}

// Load reads a row. ok is false if there is none.
func Load[T any](r Reader, key []byte, decode func([]byte) (T, error)) (row T, ok bool, err error) {
	v, ok, err := r.Get(key)
	if err != nil || !ok {
		return row, false, err
	}
	row, err = decode(v)
	return row, err == nil, err
}

// LoadNumber reads a row that consists of one number, or returns 0 if there is none.
func LoadNumber(r Reader, key []byte) (uint64, error) {
	n, _, err := Load(r, key, func(v []byte) (uint64, error) {
		d := codec.NewRow(v)
		return d.Uint(), d.End()
	})
	return n, err
}

// KeyByOrdinal returns the key of a table's row with a 32-bit number, such as the ordinal of a tenant or a webhook.
func KeyByOrdinal(table byte, n uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{table}, n)
}

// KeyByName returns the key of a table's row with a name that is unique within a tenant.
func KeyByName(table byte, tenant uint32, name string) []byte {
	return append(KeyByOrdinal(table, tenant), name...)
}

// KeyByNumber returns the key of a table that is ordered by one number.
func KeyByNumber(table byte, a uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), table), a)
}

// KeyByWebhook returns the key of a table that is ordered by webhook and a number.
func KeyByWebhook(table byte, webhook uint32, n uint64) []byte {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 13), table), webhook)
	return binary.BigEndian.AppendUint64(b, n)
}
