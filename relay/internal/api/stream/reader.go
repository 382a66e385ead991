package stream

import (
	"errors"
	"net"
	"os"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/query"
)

const (
	keepAliveEvery = 15 * time.Second
	// recheckKeyEvery is how often a stream that waits checks its API key. It also checks the key before each write.
	recheckKeyEvery = 250 * time.Millisecond
	// writeTimeout is how long a client may accept no data at all.
	writeTimeout = 10 * time.Second
	// lastMessageTimeout is how long writing the last message to a slow client may take.
	lastMessageTimeout = time.Second
	// maxRanges limits how many ranges of a chunk a filtered stream writes at once.
	maxRanges = 64
)

// Reasons for the end of a stream other than connection errors.
var (
	errSlow    = errors.New("the reader is too slow")
	errGone    = errors.New("the reader is gone")
	errStopped = errors.New("the node stops")
	errRevoked = errors.New("the reader may listen no longer")
)

// reader is one stream to a client.
type reader struct {
	hub          *Hub
	ring         *ring
	conn         net.Conn
	request      *Request
	pos          uint64
	group        int
	joined       bool          // pos is the current position; false while the stream catches up
	disconnected chan struct{} // closed when the client has disconnected
	silent       *time.Timer   // fires keepAliveEvery after the last write
	recheckKey   *time.Ticker
	ranges       net.Buffers
}

// watch detects that the client has disconnected. Clients send nothing after their request.
func (re *reader) watch() {
	defer close(re.disconnected)
	var b [256]byte
	for {
		if _, err := re.conn.Read(b[:]); err != nil {
			return
		}
	}
}

func (re *reader) run(head []byte, after cursor) {
	re.recheckKey = time.NewTicker(recheckKeyEvery)
	defer re.recheckKey.Stop()
	err := re.follow(head, after)
	switch {
	case errors.Is(err, errSlow):
		re.hub.droppedStreams.Add(1)
		if re.conn.SetWriteDeadline(time.Now().Add(lastMessageTimeout)) == nil {
			_, _ = re.conn.Write([]byte(dropped)) // the client may be too slow for this, too
		}
	case errors.Is(err, os.ErrDeadlineExceeded):
		re.hub.droppedStreams.Add(1) // a message was cut off, so no other can follow
		reset(re.conn)
	case errors.Is(err, errGone), errors.Is(err, errStopped), errors.Is(err, errRevoked), errors.Is(err, net.ErrClosed):
	default:
		re.hub.opt.Logger.Debug("a stream ended", "error", err)
	}
}

// follow sends the messages after the given position, then joins the ring and continues until an error.
func (re *reader) follow(head []byte, after cursor) error {
	// The first block has the position, so that a client that loses the connection before any message can resume there.
	head = append(re.ring.ids.append(append(append(head, streamStart...), "id: "...), after), "\n\n"...)
	if err := re.write(head); err != nil {
		return err
	}
	if err := re.catchUp(after); err != nil {
		return err
	}
	re.joined = true
	for {
		t := re.ring.read(re.pos, re.group)
		switch {
		case t.late:
			return errSlow
		case t.changed != nil:
			if err := re.wait(t.changed); err != nil {
				return err
			}
		default:
			if err := re.send(&t); err != nil {
				return err
			}
		}
	}
}

// send writes the messages of a ring read directly from the chunk.
func (re *reader) send(t *ringRead) error {
	if !filtered(re.request) {
		re.pos += uint64(len(t.marks))
		return re.write(t.data[t.marks[0].start:])
	}
	re.ranges = re.ranges[:0]
	end := -1 // of the last range
	for i := range t.marks {
		m := &t.marks[i]
		re.pos++
		if !passes(re.request, &m.filterKey) {
			continue
		}
		if n := len(re.ranges); m.start == end {
			re.ranges[n-1] = t.data[m.start-len(re.ranges[n-1]) : m.end]
		} else if re.ranges = append(re.ranges, t.data[m.start:m.end]); n+1 == maxRanges {
			break
		}
		end = m.end
	}
	if len(re.ranges) == 0 {
		return nil
	}
	return re.write(re.ranges...)
}

func (re *reader) checkKey() error {
	if !re.request.Allowed() {
		return errRevoked
	}
	return nil
}

// write sends bytes to the client. It does not retain them.
func (re *reader) write(ranges ...[]byte) error {
	if err := re.checkKey(); err != nil {
		return err
	}
	if err := re.conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	re.silent.Reset(keepAliveEvery)
	if len(ranges) == 1 {
		_, err := re.conn.Write(ranges[0])
		return err
	}
	left := net.Buffers(ranges)
	_, err := left.WriteTo(re.conn)
	clear(ranges) // do not keep chunks in memory that the ring has dropped
	return err
}

// wait waits for new messages. It sends a keep-alive message when the stream has been silent for too long.
func (re *reader) wait(more <-chan struct{}) error {
	select {
	case <-more:
		return nil
	case <-re.silent.C:
		return re.write(re.keepAlive())
	case <-re.recheckKey.C:
		return re.checkKey()
	case <-re.disconnected:
		return errGone
	case <-re.hub.ctx.Done():
		return errStopped
	}
}

// keepAlive includes the current position. So a stream whose filters match little resumes there and not at its last
// message.
func (re *reader) keepAlive() []byte {
	b := []byte(keepAlive)
	if head, pos := re.ring.position(); re.joined && pos == re.pos {
		b = append(re.ring.ids.append(append(b, "id: "...), head), '\n')
	}
	return append(b, '\n')
}

// catchUp writes the messages after a position until it reaches the end of the ring. It reads them from the state,
// because the ring can contain events that have been erased since.
func (re *reader) catchUp(at cursor) error {
	at = slices.Clone(at)
	if err := re.awaitRing(at); err != nil {
		return err
	}

	for {
		head, pos := re.ring.position()
		at = at.extendTo(len(head))
		head = head.extendTo(len(at))
		for !slices.Equal(at, head) {
			if err := re.page(at, head); err != nil {
				return err
			}
		}

		re.pos = pos
		if !re.ring.read(pos, re.group).late {
			return nil
		}
	}
}

// awaitRing fills the ring until it has all that the client has seen.
func (re *reader) awaitRing(at cursor) error {
	for more := true; ; {
		if head, _ := re.ring.position(); at.within(head) {
			return nil
		}
		if !more {
			return query.ErrIncomplete
		}

		read, err := re.hub.advance()
		if err != nil {
			return err
		}
		more = read.more
	}
}

// page writes the next messages up to a position, and moves at past them. The number of pages in memory is limited per
// tenant and over all streams.
func (re *reader) page(at, to cursor) error {
	if err := re.acquire(re.ring.pages); err != nil {
		return err
	}
	defer func() { <-re.ring.pages }()
	if err := re.acquire(re.hub.pages); err != nil {
		return err
	}
	defer func() { <-re.hub.pages }()
	messages, err := re.read(at, to)
	if err != nil || len(messages) == 0 {
		return err
	}
	return re.write(messages)
}

// acquire waits for a free slot of a semaphore, and keeps the stream alive meanwhile.
func (re *reader) acquire(pages chan<- struct{}) error {
	for {
		select {
		case pages <- struct{}{}:
			return nil
		case <-re.silent.C:
			if err := re.write(re.keepAlive()); err != nil {
				return err
			}
		case <-re.recheckKey.C:
			if err := re.checkKey(); err != nil {
				return err
			}
		case <-re.disconnected:
			return errGone
		case <-re.hub.ctx.Done():
			return errStopped
		}
	}
}

// fullPageBytes ends a page of past messages, because each partition may add a large event.
const fullPageBytes = 1 << 20

func (re *reader) read(at, to cursor) (messages []byte, err error) {
	h := re.hub
	if err := re.acquire(h.reading); err != nil {
		return nil, err
	}
	defer func() { <-h.reading }()

	var behind []int
	for p := range at {
		if at[p] != to[p] {
			behind = append(behind, p)
		}
	}
	q := re.request
	args := &feedArgs{at, to, len(behind), map[uint32]bool{q.Tenant: true}, q.Kind, q.Webhook}
	pages, err := feedQuery.In(h.ctx, h.opt.Partitions, args, query.Scope{Partitions: behind})
	if err != nil {
		return nil, err
	}

	for _, p := range behind {
		i := slices.IndexFunc(pages.Parts, func(part query.Part[*feedPage]) bool { return part.Partition == p })
		switch {
		case i < 0 && !slices.Contains(pages.Missing, p): // the partition was dropped
			at[p] = to[p]
		case i < 0 || pages.Parts[i].Value == nil:
			return nil, query.ErrIncomplete
		case len(messages) < fullPageBytes:
			messages = re.appendPage(messages, at, p, pages.Parts[i].Value)
		}
	}
	return messages, nil
}

// appendPage appends the messages of a partition's page that the stream wants, and moves at past the page.
func (re *reader) appendPage(messages []byte, at cursor, partition int, page *feedPage) []byte {
	h := re.hub
	for r := range page.all {
		at[partition] = r.FeedPosition
		key := filterKeyOf(&r.FeedRecord)
		if tenant, known := h.tenantOf(r); !known || tenant != re.request.Tenant || !passes(re.request, &key) {
			continue
		}

		var err error
		if messages, err = h.appendMessage(messages, re.ring.ids, at, r); err != nil {
			h.opt.Logger.Error("failed to write a stream message", "error", err) // the ring omits such messages, too
		}
	}
	at[partition] = page.Reached
	return messages
}
