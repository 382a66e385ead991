package server

import (
	"testing"
)

func TestByteSize(t *testing.T) {
	for text, want := range map[string]byteSize{"0": 0, "536870912": 512 << 20, "500GB": 500e9, "64 GiB": 64 << 30, "1TB": 1e12} {
		var got byteSize
		if err := got.UnmarshalText([]byte(text)); err != nil || got != want {
			t.Errorf("%q is %d, want %d: %v", text, got, want, err)
		}
	}
	for _, text := range []string{"", "GB", "5G", "-1", "1.5GB", "9999999999TB"} {
		if err := new(byteSize).UnmarshalText([]byte(text)); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
