package deliver

// rowRead is returned by a function that holds Engine.mu and can't go on without rows from the disk. No function
// releases that lock in its middle, so everything that it has seen stays true until it returns.
type rowRead struct {
	load func() // runs without Engine.mu
	// resume runs with Engine.mu, and must check what may have changed meanwhile. It returns the next read, or nil.
	resume func() *rowRead
}

// withReads calls begin with Engine.mu, and carries out the reads that follow from it.
func (e *Engine) withReads(begin func() *rowRead) {
	for read := e.locked(begin); read != nil; read = e.locked(read.resume) {
		read.load()
	}
}

func (e *Engine) locked(work func() *rowRead) *rowRead {
	e.mu.Lock()
	defer e.mu.Unlock()
	return work()
}
