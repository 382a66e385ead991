package query

import (
	"fmt"
	"math"
	"reflect"

	"github.com/fxamacker/cbor/v2"
)

// decoding accepts all that Encode writes. Errors of attempts may quote bytes that are not UTF-8.
var decoding = func() cbor.DecMode {
	mode, err := cbor.DecOptions{
		UTF8:              cbor.UTF8DecodeInvalid,
		MaxArrayElements:  math.MaxInt32,
		MaxMapPairs:       math.MaxInt32,
		FieldNameMatching: cbor.FieldNameMatchingCaseSensitive,
	}.DecMode()
	if err != nil {
		panic(err)
	}
	return mode
}()

// Encode encodes a value for another node. It follows the json tags of fields.
func Encode(v any) ([]byte, error) { return cbor.Marshal(v) }

// Decode reads what Encode has written.
func Decode[T any](b []byte) (T, error) {
	var v T
	err := decoding.Unmarshal(b, &v)
	return v, err
}

// checkEncodable returns an error if a part of a type would not arrive at another node.
func checkEncodable(t reflect.Type) error {
	switch t.Kind() {
	case reflect.Interface, reflect.Func, reflect.Chan:
		return fmt.Errorf("%s can't be encoded", t)
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return checkEncodable(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if !f.IsExported() || f.Tag.Get("json") == "-" {
				return fmt.Errorf("the field %s of %s is not encoded", f.Name, t)
			}
			if err := checkEncodable(f.Type); err != nil {
				return err
			}
		}
	}
	return nil
}
