package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

// Progress draws a progress bar on one line of a terminal, and prints nothing if the output isn't a terminal. It is
// written here because the available libraries take over the whole screen.
type Progress struct {
	w        io.Writer
	terminal bool
	Size     int64        // of the work, such as the bytes of the input; 0: unknown
	Done     atomic.Int64 // part of Size; atomic, because one goroutine reads and another draws
	Started  time.Time
	shown    time.Time
	text     string
}

// NewProgress returns a bar for work of the given size, or of unknown size for 0.
func NewProgress(w io.Writer, size int64) *Progress {
	return &Progress{w: w, terminal: IsTerminal(w), Size: size, Started: time.Now()}
}

// IsTerminal reports whether a person reads or writes the file. The null device is a character device too.
func IsTerminal(file any) bool {
	if w, ok := file.(io.Writer); ok {
		file = unescaped(w)
	}
	f, ok := file.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

// Follow draws the bar five times a second until the returned function is called, for work that reports nothing by
// itself. The other methods must not be called meanwhile.
func (p *Progress) Follow(text func() string) (end func()) {
	if !p.terminal {
		return func() {}
	}
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for {
			p.shown = time.Time{}
			p.Draw(text)
			select {
			case <-tick.C:
			case <-stop:
				p.End()
				return
			}
		}
	}()
	return func() {
		close(stop)
		<-stopped
	}
}

// CountBytes returns a reader that counts the bytes read from r.
func (p *Progress) CountBytes(r io.Reader) io.Reader {
	return readerFunc(func(b []byte) (int, error) {
		n, err := r.Read(b)
		p.Done.Add(int64(n))
		return n, err
	})
}

type readerFunc func(b []byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// Show draws the bar, at most ten times per second.
func (p *Progress) Show(events int) {
	p.Draw(func() string {
		return fmt.Sprintf("%d events, %.0f/s", events, float64(events)/time.Since(p.Started).Seconds())
	})
}

// Update draws the bar with done of its size completed. The completed bar is always drawn.
func (p *Progress) Update(done int64, text func() string) {
	p.Done.Store(done)
	if done == p.Size {
		p.shown = time.Time{}
	}
	p.Draw(text)
}

// Draw draws the bar with a text, at most ten times per second.
func (p *Progress) Draw(text func() string) {
	if !p.terminal || time.Since(p.shown) < 100*time.Millisecond {
		return
	}
	p.shown = time.Now()
	p.text = StripControl(text())
	if p.Size > 0 {
		done := min(float64(p.Done.Load())/float64(p.Size), 1)
		filled := int(done * 30)
		p.text = fmt.Sprintf("[%s%s] %3.0f %%  %s", strings.Repeat("=", filled), strings.Repeat(" ", 30-filled), done*100, p.text)
	}
	fmt.Fprintf(unescaped(p.w), "\r\x1b[K%s", p.text)
}

// Line prints a line above the bar.
func (p *Progress) Line(text string) {
	p.clear()
	fmt.Fprintln(p.w, text)
	if p.text != "" {
		fmt.Fprint(p.w, p.text)
	}
}

func (p *Progress) clear() {
	if p.text != "" {
		fmt.Fprint(unescaped(p.w), "\r\x1b[K")
	}
}

// End removes the bar.
func (p *Progress) End() {
	p.clear()
	p.text = ""
}

// TrackBytes returns a reader that counts the bytes read from r and updates the progress bar.
func (p *Progress) TrackBytes(r io.Reader) io.Reader {
	r = p.CountBytes(r)
	return readerFunc(func(b []byte) (int, error) {
		n, err := r.Read(b)
		p.Draw(func() string {
			return Size(int(p.Done.Load())) + ", " + Size(int(float64(p.Done.Load())/time.Since(p.Started).Seconds())) + "/s"
		})
		return n, err
	})
}
