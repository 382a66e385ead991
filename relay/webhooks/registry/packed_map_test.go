package registry

import (
	"fmt"
	"reflect"
	"runtime"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// fill sets every exported field of a value to something other than zero.
func fill(v reflect.Value, n *int64) {
	*n++
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(-*n << 20)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(*n) & 0xff)
	case reflect.Float64:
		v.SetFloat(float64(*n) / 3)
	case reflect.String:
		v.SetString(fmt.Sprint("é", *n))
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), n)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 3, 3))
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(key, n)
		fill(value, n)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	}
}

// Values must be unchanged after they left the cache, whatever happened to others on their page.
func TestValuesSurviveLeavingTheCache(t *testing.T) {
	r, n := New(), int64(0)
	want := map[uint32]*relay.Webhook{}
	put := func(ordinal uint32) {
		webhook := &relay.Webhook{}
		if ordinal%3 != 0 {
			fill(reflect.ValueOf(webhook).Elem(), &n)
		}
		webhook.Ordinal, webhook.ID = ordinal, fmt.Sprint(ordinal)
		want[ordinal] = webhook
		r.Put(webhook)
	}
	for ordinal := range uint32(2*cacheSlots + 100) {
		put(ordinal)
		if ordinal%7 == 0 {
			put(ordinal / 2)
		}
		if ordinal%5 == 0 {
			r.Delete(ordinal / 3)
			delete(want, ordinal/3)
		}
	}
	for ordinal := range uint32(2*cacheSlots + 100) {
		got := r.Webhook(ordinal)
		if w := want[ordinal]; w == nil && got != nil || w != nil && !reflect.DeepEqual(got, w) {
			t.Fatalf("webhook %d is %+v, want %+v", ordinal, got, w)
		}
		if got != nil && r.Webhook(ordinal) != got {
			t.Fatalf("webhook %d was read twice", ordinal)
		}
	}
}

// The benchmark reads webhooks that are not in the cache.
func BenchmarkWebhook(b *testing.B) {
	r := New()
	for i := range uint32(2 * cacheSlots) {
		w := hook(i, 1, "order.created")
		w.URL, w.Channels, w.Signing, w.Secret = "http://127.0.0.1:8080/h/0", []string{"eu"}, []string{"v1"}, relay.Sealed{KeyID: "k", Nonce: make([]byte, 12), Ciphertext: make([]byte, 54)}
		r.Put(w)
	}
	for name, step := range map[string]uint32{"at hand": 0, "read": cacheSlots} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := uint32(0); b.Loop(); i += step {
				r.Webhook(i % (2 * cacheSlots))
			}
		})
	}
}

// The benchmark measures the garbage collector's work with 100,000 webhooks in memory.
func BenchmarkCollect(b *testing.B) {
	r := New()
	for i := range uint32(100_000) {
		w := hook(i, 1, "order.created")
		w.ID, w.Name, w.URL, w.Signing = fmt.Sprintf("550e8400-e29b-41d4-a716-%012d", i), fmt.Sprint("webhook ", i), fmt.Sprint("https://example.com/hooks/", i), []string{"v1"}
		w.Channels, w.Secret = []string{fmt.Sprint("c", i)}, relay.Sealed{KeyID: fmt.Sprint("key", i%2), Nonce: make([]byte, 12), Ciphertext: make([]byte, 54)}
		r.Put(w)
	}
	runtime.GC()
	least := time.Hour
	for b.Loop() {
		started := time.Now()
		runtime.GC()
		least = min(least, time.Since(started))
	}
	b.ReportMetric(float64(least.Microseconds())/1000, "ms/least")
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	b.ReportMetric(float64(m.HeapObjects), "objects")
	b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "MB")
	runtime.KeepAlive(r)
}
