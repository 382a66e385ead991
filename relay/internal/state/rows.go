package state

import (
	"bytes"
	"iter"

	"github.com/omnisales/edgerelay/relay"
)

// scan returns the rows with lower <= key < upper, in descending order if reverse is set. Key and value are valid only
// until the next row. An error ends the rows. It is stored in err, unless that has an earlier one.
func scan(r Reader, lower, upper []byte, reverse bool, err *error) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		scanErr := r.Scan(lower, upper, reverse, yield)
		*err = firstError(*err, scanErr)
	}
}

// rows is scan for rows that decode decodes.
func rows[T any](r Reader, lower, upper []byte, reverse bool, decode func([]byte) (T, error), err *error) iter.Seq2[[]byte, T] {
	return func(yield func(key []byte, row T) bool) {
		var rowErr error
		scanErr := r.Scan(lower, upper, reverse, func(k, v []byte) bool {
			var row T
			if row, rowErr = decode(v); rowErr != nil {
				return false
			}
			return yield(k, row)
		})
		*err = firstError(*err, scanErr, rowErr)
	}
}

// eventsBetween returns the events with from <= sequence < end, ascending and without their data. It handles errors
// like scan.
func eventsBetween(r Reader, from, end uint64, err *error) iter.Seq[*relay.Event] {
	return func(yield func(*relay.Event) bool) {
		for k, v := range scan(r, keyByNumber(tableEvent, from), keyByNumber(tableEvent, end), false, err) {
			e, rowErr := decodeEvent(be64(k[1:]), v)
			if *err = firstError(*err, rowErr); rowErr != nil || !yield(e) {
				return
			}
		}
	}
}

// allEvents is the end of eventsBetween if there is none.
const allEvents = 1<<64 - 1

// firstRow returns the first row with lower <= key < upper, or the last one if reverse is set. key is nil if there is
// none.
func firstRow(r Reader, lower, upper []byte, reverse bool) (key, value []byte, err error) {
	err = r.Scan(lower, upper, reverse, func(k, v []byte) bool {
		key, value = bytes.Clone(k), bytes.Clone(v)
		return false
	})
	return key, value, err
}

// hasKeys reports whether there is any key with lower <= key < upper.
func hasKeys(r Reader, lower, upper []byte) (bool, error) {
	key, _, err := firstRow(r, lower, upper, false)
	return key != nil, err
}

// load reads a row. ok is false if there is none.
func load[T any](r Reader, key []byte, decode func([]byte) (T, error)) (row T, ok bool, err error) {
	v, ok, err := r.Get(key)
	if err != nil || !ok {
		return row, false, err
	}
	row, err = decode(v)
	return row, err == nil, err
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
