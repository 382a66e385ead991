package query

import (
	"fmt"
	"reflect"
	"runtime/debug"
)

// Runner is a Query without its types, as a Cluster sees it.
type Runner interface {
	Name() string
	Run(s Source, args any) (result any, err error)
	DecodeArgs([]byte) (any, error)
	DecodeResult([]byte) (any, error)
}

// defined is written only while packages are initialized.
var defined = map[string]Runner{}

// Define returns a query that other nodes can ask for by its name. Call it to initialize a package variable. It panics
// if the name is taken, or if A or R can't be sent to another node.
func Define[A, R any](name string, run func(Source, A) (R, error)) *Query[A, R] {
	if defined[name] != nil {
		panic("two queries have the name " + name)
	}
	for _, t := range []reflect.Type{reflect.TypeFor[A](), reflect.TypeFor[R]()} {
		if err := checkEncodable(t); err != nil {
			panic(fmt.Sprintf("query %s: %v", name, err))
		}
	}

	q := &Query[A, R]{name, run}
	defined[name] = q
	return q
}

// Named returns the query with a name, or nil.
func Named(name string) Runner { return defined[name] }

// Name implements Runner.
func (q *Query[A, R]) Name() string { return q.name }

// Run implements Runner. A panic becomes an error, because one request would otherwise end all nodes at once.
func (q *Query[A, R]) Run(s Source, args any) (result any, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("query %s panicked: %v\n%s", q.name, cause, debug.Stack())
		}
	}()
	return q.run(s, args.(A))
}

// DecodeArgs implements Runner.
func (q *Query[A, R]) DecodeArgs(b []byte) (any, error) { return Decode[A](b) }

// DecodeResult implements Runner.
func (q *Query[A, R]) DecodeResult(b []byte) (any, error) { return Decode[R](b) }
