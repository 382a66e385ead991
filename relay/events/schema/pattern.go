package schema

import (
	"fmt"
	"math"
	"regexp/syntax"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/omnisales/edgerelay/relay/internal/regexcost"
)

const tooLarge = "its counts in {} are too large"

// countedPattern is a regular expression that counts the steps of a match, which the package regexp cannot do. The size
// of an expression says little about them: ^.{1,255}$ has 500 instructions, and three of them run for each character.
type countedPattern struct {
	source    string
	unchecked string // why the expression can't be matched; then it has no program
	program   *syntax.Prog
	// lookaheads has the content of each lookahead, by the Arg of the instruction that opens its group.
	lookaheads map[uint32]*countedPattern
	negative   bool // of a lookahead
}

// pattern compiles a regular expression. Without lookaheads, matching takes time linear in the text, times the size of
// the compiled expression, which is limited here.
func pattern(text string) (jsonschema.Regexp, error) {
	p := &countedPattern{source: text}
	if len(text) > maxPattern {
		p.unchecked = fmt.Sprintf("it is longer than %d bytes", maxPattern)
		return p, nil
	}
	parsed, unsupported, err := parsePattern(text)
	if err != nil {
		return nil, err
	}
	if p.unchecked = unsupported; unsupported == "" && !p.compileIfSmall(parsed) {
		p.unchecked, p.program, p.lookaheads = tooLarge, nil, nil
	}
	return p, nil
}

// compileIfSmall compiles an expression, and reports whether it is within maxPatternSize.
func (p *countedPattern) compileIfSmall(e *syntax.Regexp) bool {
	return regexcost.Steps(e, false) <= 8*maxPatternSize && p.compile(e) <= maxPatternSize
}

// compile compiles an expression and its lookaheads, and returns the number of their instructions.
func (p *countedPattern) compile(e *syntax.Regexp) int {
	p.lookaheads = map[uint32]*countedPattern{}
	size := p.extractLookaheads(e)
	p.program, _ = syntax.Compile(e.Simplify()) // it never fails
	return size + len(p.program.Inst)
}

// extractLookaheads compiles the outermost lookaheads of an expression, and leaves their groups empty.
func (p *countedPattern) extractLookaheads(e *syntax.Regexp) (size int) {
	if e.Name == lookahead || e.Name == negativeLookahead {
		ahead, content := &countedPattern{negative: e.Name == negativeLookahead}, e.Sub[0]
		p.lookaheads[uint32(2*e.Cap)], e.Sub[0] = ahead, &syntax.Regexp{Op: syntax.OpEmptyMatch}
		return ahead.compile(content)
	}
	for _, sub := range e.Sub {
		size += p.extractLookaheads(sub)
	}
	return size
}

func (p *countedPattern) String() string { return p.source }

// MatchString implements jsonschema.Regexp.
func (p *countedPattern) MatchString(text string) bool {
	matched, _ := p.match(text, math.MaxInt)
	return matched
}

// match reports whether the text contains a match, and how many instructions ran. It gives up after limit of them.
func (p *countedPattern) match(text string, limit int) (matched bool, steps int) {
	return p.run(text, -1, p.program.StartCond()&syntax.EmptyBeginText != 0, limit)
}

// stepsPerLookahead is what starting a lookahead costs.
const stepsPerLookahead = 16

// run is match for a text that follows the character before. If anchored, a match must start where the text does. It
// follows all paths through the program at once, and runs each instruction at most once for each character.
func (p *countedPattern) run(text string, before rune, anchored bool, limit int) (matched bool, steps int) {
	var ranAt [maxPatternSize]int32 // the number of the character, from 1
	now, next := make([]uint32, 0, 32), make([]uint32, 0, 32)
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
			case syntax.InstCapture:
				if ahead := p.lookaheads[i.Arg]; ahead != nil {
					found, n := ahead.run(text, before, true, limit-steps)
					if steps += n + stepsPerLookahead; found == ahead.negative {
						continue
					}
				}
				now = append(now, i.Out)
			case syntax.InstNop:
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
