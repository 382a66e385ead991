package deliver

import (
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// history records by event id what publishers and readers were answered, and when. There must be an order of all
// operations, each between its call and its return, in which every id is accepted once, with one content, and all later
// reads return that content.
type history struct {
	mu    sync.Mutex
	clock int64 // counts calls and returns
	of    map[string][]porcupine.Operation
}

// question is a publish of a content, or a read.
type question struct {
	content int
	read    bool
}

type respond int

const (
	fresh respond = iota
	duplicate
	conflict
	unanswered // it may take effect at any later time
	missing    // from here on: the content that was found
	there
)

// none is the content of an id that was not accepted.
const none = -1

// idModel is the state of one id.
var idModel = porcupine.Model{
	Init: func() any { return none },
	Step: func(was, in, out any) (bool, any) {
		has, q, a := was.(int), in.(question), out.(respond)
		switch {
		case q.read:
			return a == missing && has == none || a >= there && int(a-there) == has, has
		case a == fresh:
			return has == none, q.content
		case a == duplicate:
			return has == q.content, has
		case a == conflict:
			return has != none && has != q.content, has
		case has == none:
			return true, q.content
		}
		return true, has
	},
}

// begin returns the time of a call.
func (h *history) begin() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	return h.clock
}

func (h *history) add(call int64, id string, q question, a respond) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	o := porcupine.Operation{Input: q, Call: call, Output: a, Return: h.clock}
	if a == unanswered {
		o.Return = math.MaxInt64
	}
	if h.of == nil {
		h.of = map[string][]porcupine.Operation{}
	}
	h.of[id] = append(h.of[id], o)
}

func (h *history) accepted(call int64, id string, content int, got partitionstate.Accepted) {
	a := fresh
	switch {
	case got.Conflict:
		a = conflict
	case got.Duplicate:
		a = duplicate
	}
	h.add(call, id, question{content: content}, a)
}

func (h *history) unknown(call int64, id string, content int) {
	h.add(call, id, question{content: content}, unanswered)
}

// found records the result of a read; e is nil if nothing was found.
func (h *history) found(call int64, id string, e *relay.Event) {
	a := missing
	if e != nil {
		content := 0
		if _, err := fmt.Sscanf(string(e.Data), `{"content":%d}`, &content); err != nil {
			panic(err)
		}
		a = there + respond(content)
	}
	h.add(call, id, question{read: true}, a)
}

func (h *history) count() (publishes, reads int) {
	for _, all := range h.of {
		for _, o := range all {
			if o.Input.(question).read {
				reads++
			} else {
				publishes++
			}
		}
	}
	return publishes, reads
}

// check fails the test unless one order of the requests for each event id explains all their answers.
func (h *history) check(t *testing.T) {
	t.Helper()
	for id, all := range h.of {
		if !porcupine.CheckOperations(idModel, all) {
			var b strings.Builder
			for _, o := range all {
				fmt.Fprintf(&b, "\n%d to %d: %+v: %d", o.Call, o.Return, o.Input, o.Output)
			}
			t.Errorf("%s was accepted twice, or with two contents, or forgotten:%s", id, b.String())
		}
	}
}

func TestHistoryModelRejectsImpossibleAnswers(t *testing.T) {
	publish, read := question{content: 0}, question{read: true}
	for name, c := range map[string]struct {
		first, second question
		a, b          respond
		legal         bool
	}{
		"published twice":                       {publish, publish, fresh, duplicate, true},
		"accepted as new twice":                 {publish, publish, fresh, fresh, false},
		"duplicate of an unknown event":         {publish, publish, duplicate, duplicate, false},
		"first publish not answered":            {publish, publish, unanswered, duplicate, true},
		"another content":                       {publish, question{content: 1}, fresh, conflict, true},
		"another content accepted as duplicate": {publish, question{content: 1}, fresh, duplicate, false},
		"conflict with the same content":        {publish, publish, fresh, conflict, false},
		"read":                                  {publish, read, fresh, there, true},
		"acknowledged, then missing":            {publish, read, fresh, missing, false},
		"read before it was published":          {read, publish, there, fresh, false},
	} {
		all := []porcupine.Operation{
			{Input: c.first, Output: c.a, Call: 1, Return: 2},
			{Input: c.second, Output: c.b, Call: 3, Return: 4},
		}
		if c.a == unanswered {
			all[0].Return = math.MaxInt64
		}
		if got := porcupine.CheckOperations(idModel, all); got != c.legal {
			t.Errorf("%s: legal is %v", name, got)
		}
	}
}
