package schema

import (
	"errors"
	"fmt"
	"math"
	"regexp/syntax"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/omnisales/edgerelay/relay/internal/regexcost"
)

var errLargePattern = errors.New("its repetitions make it too large; lower the counts in {}")

// countedPattern is a regular expression that counts the steps of a match, which the package regexp cannot do. The size
// of an expression says little about them: ^.{1,255}$ has 500 instructions, and three of them run for each character.
type countedPattern struct {
	source  string
	program *syntax.Prog
}

// pattern compiles a regular expression in RE2 syntax. Matching takes time linear in the text, times the size of the
// compiled expression, which is limited here.
func pattern(text string) (jsonschema.Regexp, error) {
	if len(text) > maxPattern {
		return nil, fmt.Errorf("it is longer than %d bytes", maxPattern)
	}
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	if regexcost.Steps(parsed, false) > 8*maxPatternSize { // too large to count exactly
		return nil, errLargePattern
	}
	program, err := syntax.Compile(parsed.Simplify())
	if err != nil {
		return nil, err
	}
	if len(program.Inst) > maxPatternSize {
		return nil, errLargePattern
	}
	return &countedPattern{text, program}, nil
}

func (p *countedPattern) String() string { return p.source }

// MatchString implements jsonschema.Regexp.
func (p *countedPattern) MatchString(text string) bool {
	matched, _ := p.match(text, math.MaxInt)
	return matched
}

// match reports whether the text contains a match, and how many instructions ran. It gives up after limit of them. It
// follows all paths through the program at once, and runs each instruction at most once for each character.
func (p *countedPattern) match(text string, limit int) (matched bool, steps int) {
	var ranAt [maxPatternSize]int32 // the number of the character, from 1
	now, next := make([]uint32, 0, 32), make([]uint32, 0, 32)
	anchored, before := p.program.StartCond()&syntax.EmptyBeginText != 0, rune(-1)
	for at := int32(1); steps <= limit; at++ {
		c, size := utf8.DecodeRuneInString(text)
		if size == 0 {
			c = -1
		}
		if at == 1 || !anchored {
			now = append(now, uint32(p.program.Start))
		}
		for ; len(now) > 0; steps++ {
			pc := now[len(now)-1]
			if now = now[:len(now)-1]; ranAt[pc] == at {
				continue
			}
			ranAt[pc] = at
			switch i := &p.program.Inst[pc]; i.Op {
			case syntax.InstMatch:
				return true, steps
			case syntax.InstAlt, syntax.InstAltMatch:
				now = append(now, i.Out, i.Arg)
			case syntax.InstCapture, syntax.InstNop:
				now = append(now, i.Out)
			case syntax.InstEmptyWidth:
				if i.MatchEmptyWidth(before, c) {
					now = append(now, i.Out)
				}
			default:
				if i.MatchRune(c) {
					next = append(next, i.Out)
				}
			}
		}
		if size == 0 || anchored && len(next) == 0 {
			break
		}
		now, next, before, text = next, now, c, text[size:]
	}
	return false, steps
}
