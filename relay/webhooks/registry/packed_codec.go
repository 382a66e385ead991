package registry

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
)

// A packed value has the exported fields of a Go value, one after the other, as bytes without pointers. It is in memory
// only and so needs no version. The codec uses reflection, so that it covers every new field. That takes 2 µs for a
// webhook.

// packValue appends a value in packed form.
func packValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			return append(b, 1)
		}
		return append(b, 0)
	case reflect.Int, reflect.Int32, reflect.Int64:
		return binary.AppendVarint(b, v.Int())
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		return binary.AppendUvarint(b, v.Uint())
	case reflect.Float64:
		return binary.LittleEndian.AppendUint64(b, math.Float64bits(v.Float()))
	case reflect.String:
		return append(binary.AppendUvarint(b, uint64(v.Len())), v.String()...)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanInterface() { // the field is exported
				b = packValue(b, v.Field(i))
			}
		}
		return b
	case reflect.Pointer, reflect.Slice, reflect.Map:
		if v.IsNil() {
			return append(b, 0)
		}
		return packMany(b, v)
	}
	panic(fmt.Sprintf("registry: a %s cannot be packed", v.Type()))
}

// packMany appends the number of elements plus one, because 0 stands for nil, and then the elements.
func packMany(b []byte, v reflect.Value) []byte {
	if v.Kind() == reflect.Pointer {
		return packValue(append(b, 1), v.Elem())
	}
	b = binary.AppendUvarint(b, uint64(v.Len())+1)
	switch {
	case v.Kind() == reflect.Map:
		for at := v.MapRange(); at.Next(); {
			b = packValue(packValue(b, at.Key()), at.Value())
		}
	case v.Type().Elem().Kind() == reflect.Uint8:
		b = append(b, v.Bytes()...)
	default:
		for i := range v.Len() {
			b = packValue(b, v.Index(i))
		}
	}
	return b
}

// packedReader is the unread part of a packed value. The strings that it reads share its memory.
type packedReader string

func (p *packedReader) take(n int) (s string) {
	s, *p = string((*p)[:n]), (*p)[n:]
	return s
}

func (p *packedReader) uint() (v uint64) {
	for shift := 0; ; shift += 7 {
		c := p.take(1)[0]
		v |= uint64(c&0x7f) << shift
		if c < 0x80 {
			return v
		}
	}
}

func (p *packedReader) int() int64 {
	v := p.uint()
	return int64(v>>1) ^ -int64(v&1)
}

// read sets v, which must be zero, to the packed value.
func (p *packedReader) read(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(p.take(1) == "\x01")
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(p.int())
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(p.uint())
	case reflect.Float64:
		v.SetFloat(math.Float64frombits(binary.LittleEndian.Uint64([]byte(p.take(8)))))
	case reflect.String:
		v.SetString(p.take(int(p.uint())))
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanInterface() {
				p.read(v.Field(i))
			}
		}
	default:
		if n := int(p.uint()); n > 0 {
			p.readMany(v, n-1)
		}
	}
}

func (p *packedReader) readMany(v reflect.Value, n int) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		p.read(v.Elem())
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMapWithSize(t, n))
		for range n {
			key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
			p.read(key)
			p.read(value)
			v.SetMapIndex(key, value)
		}
	case t.Elem().Kind() == reflect.Uint8:
		v.SetBytes([]byte(p.take(n)))
	default:
		v.Set(reflect.MakeSlice(t, n, n))
		for i := range n {
			p.read(v.Index(i))
		}
	}
}
