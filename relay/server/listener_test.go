package server

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

// A connection that was opened while the node waited still gets a response when the API starts.
func TestEarlyConnectionGetsResponse(t *testing.T) {
	f, err := (&Config{HTTPAddr: "127.0.0.1:0"}).listen(&Machine{Listen: net.Listen}, nil)
	if err != nil {
		t.Fatal(err)
	}
	end := f.serveStartup(10)
	before, err := net.Dial("tcp", f.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer before.Close()
	tcp := &http.Client{Transport: &http.Transport{}}
	get := func() int {
		resp, err := tcp.Get("http://" + f.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		return resp.StatusCode
	}
	if status := get(); status != 503 { // so the earlier connection was accepted
		t.Errorf("it waits, and answers %d", status)
	}
	end()
	api := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: time.Second}
	defer api.Close()
	go func() { _ = api.Serve(f) }()
	if status := get(); status != 404 {
		t.Errorf("the API has taken over, and it answers %d", status)
	}
	if _, err := io.WriteString(before, "GET / HTTP/1.1\r\nHost: a\r\n\r\n"); err != nil {
		t.Error(err)
	}
	if resp, err := http.ReadResponse(bufio.NewReader(before), nil); err != nil || resp.StatusCode != 503 {
		t.Errorf("%+v, %v", resp, err)
	}
}
