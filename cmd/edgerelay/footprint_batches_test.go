//go:build slow

package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestLoad_BurstOfLargeBatchesFitsTheSmallestNode(t *testing.T) {
	t.Setenv("GOGC", "")             // the node would inherit it
	t.Setenv("GOMEMLIMIT", "325MiB") // what a node chooses within 512 MiB
	n := startNode(t, t.TempDir())

	line := `{"event":"order.created","data":{"items":[` + strings.Repeat(`{"sku":"A-1"},`, 550) + "0]}}\n"
	batch := bytes.Repeat([]byte(line), 1000)

	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	packer.Write(batch)
	packer.Close()

	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	var accepted atomic.Int64
	send := func(body io.Reader, encoding string) {
		request, _ := http.NewRequest("POST", n.URL+"/api/events/batch", body)
		request.Header.Set("Content-Type", "application/x-ndjson")
		request.Header.Set("Content-Encoding", encoding)

		response, err := client.Do(request)
		if err != nil {
			t.Error(err)
			return
		}
		defer response.Body.Close()

		if response.StatusCode == http.StatusAccepted {
			accepted.Add(1)
		} else if response.StatusCode != http.StatusTooManyRequests {
			t.Error(response.Status)
		}
	}

	var senders sync.WaitGroup
	for range 64 {
		senders.Go(func() { send(bytes.NewReader(batch), "identity") })
		senders.Go(func() { send(io.NopCloser(bytes.NewReader(batch)), "identity") }) // in chunks
		senders.Go(func() { send(bytes.NewReader(packed.Bytes()), "gzip") })
	}
	senders.Wait()

	peak := weigh(t, n).PeakRSS >> 20
	t.Logf("%d batches were accepted, with at most %d MiB", accepted.Load(), peak)
	if accepted.Load() == 0 || peak >= 512 {
		t.Error("want accepted batches, and less than 512 MiB")
	}
}
