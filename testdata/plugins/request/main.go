// Command request is a plugin that uses every function of the SDK that shapes the request: see TestSDKsShapeTheRequest.
package main

import (
	"encoding/binary"
	"errors"
	"runtime"
	"runtime/metrics"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/sdk/plugin"
)

// table makes a garbage collection expensive: see TestE2E_GoGuestWithATableRepeatsNoCollection.
var table = map[string]string{}

func init() {
	for n := range 50_000 {
		table["SKU-"+strconv.Itoa(n)] = strconv.Itoa(n)
	}

	runtime.GC()
	for before := pauses(); pauses() == before; { // until the next collection has started
		table["garbage"] = strings.Repeat("x", 4<<10)
	}

	plugin.Register(transform)
}

// pauses returns how often the garbage collector has stopped the program, which it does to start and to end its work.
func pauses() (n uint64) {
	samples := []metrics.Sample{{Name: "/sched/pauses/total/gc:seconds"}}
	metrics.Read(samples)
	for _, count := range samples[0].Value.Float64Histogram().Counts {
		n += count
	}
	return n
}

func main() {}

func transform(e *plugin.Event) plugin.Result {
	if _, ok := plugin.Header("Meta"); ok {
		if e.OrderingKey() != "key" || e.Customer() != "green" {
			return plugin.Fail(errors.New("wrong ordering key or customer"))
		}
		return plugin.DeliverRaw("text/plain", []byte(strings.Join(e.Channels(), ",")))
	}

	method, _ := plugin.Header("Method")
	path, _ := plugin.Header("Path")
	contentType, _ := plugin.Header("Type")
	if err := errors.Join(plugin.SetMethod(method), plugin.SetPath(path)); err != nil {
		return plugin.Fail(err)
	}
	body := append(plugin.SHA256(e.Body), plugin.HMACSHA256([]byte("key"), e.Body)...)
	return plugin.DeliverRaw(contentType, binary.LittleEndian.AppendUint64(body, uint64(plugin.AttemptAt().UnixMilli())))
}
