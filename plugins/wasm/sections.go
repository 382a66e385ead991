package wasm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

var (
	errSIMD    = errors.New("uses SIMD (v128), which is not supported: build without it")
	errThreads = errors.New("has a shared memory, which is not supported: build without threads")
	err64      = errors.New("has a 64-bit memory or table, which is not supported")
)

func (s *source) readTypes(r *reader) error {
	for n := r.count("types", maxTypes); n > 0 && r.err == nil; n-- {
		if form := r.byte(); form != 0x60 && r.err == nil {
			return fmt.Errorf("type %d is not a function's type but of the kind %#02x, which is not supported", len(s.types), form)
		}
		t := funcType{r.valueTypes("parameters", maxParams), r.valueTypes("results", maxResults)}
		if r.err != nil {
			return fmt.Errorf("type %d %w", len(s.types), r.err)
		}
		s.types = append(s.types, t)
	}
	return nil
}

func (r *reader) valueTypes(what string, limit int) []ValueType {
	n := r.count(what, limit)
	from := r.at
	for range n {
		r.valueType()
	}
	return r.b[from:r.at]
}

func (s *source) readImports(r *reader) error {
	for n := r.count("imports", maxImports); n > 0 && r.err == nil; n-- {
		im := funcImport{module: r.name(), name: r.name()}
		full := im.module + "." + im.name
		if kind := r.byte(); r.err == nil && kind != kindFunction {
			return fmt.Errorf("import %.100q is not a function: only functions are provided", full)
		}
		im.typ = r.u32()
		if r.err != nil {
			break
		}
		if uint64(im.typ) >= uint64(len(s.types)) {
			return fmt.Errorf("import %.100q has the type %d of %d", full, im.typ, len(s.types))
		}
		i := slices.IndexFunc(s.allowed, func(a Import) bool { return a.Module == im.module && a.Name == im.name })
		if i < 0 {
			return notProvided(im.module, im.name)
		}
		if t := (funcType{s.allowed[i].Params, s.allowed[i].Results}); !t.equal(s.types[im.typ]) {
			return fmt.Errorf("import %.100q is declared as %v, and is %v", full, s.types[im.typ], t)
		}
		s.imports = append(s.imports, im)
		s.functions = append(s.functions, im.typ)
	}
	return nil
}

func (s *source) readFunctions(r *reader) error {
	for n := r.count("functions", s.limits.Functions); n > 0 && r.err == nil; n-- {
		t := r.u32()
		if uint64(t) >= uint64(len(s.types)) && r.err == nil {
			return fmt.Errorf("function %d has the type %d of %d", len(s.functions), t, len(s.types))
		}
		s.functions = append(s.functions, t)
	}
	return nil
}

// sizes reads the minimum and maximum of a memory or table. Without a maximum, the limit applies.
func (r *reader) sizes(what string, limit int, advice string) (low, high uint32) {
	high = uint32(limit)
	switch flag := r.byte(); {
	case flag == 0:
		low = r.u32()
	case flag == 1:
		low = r.u32()
		declared := r.u32()
		if declared < low {
			r.fail(fmt.Errorf("has a maximum of %d below its minimum of %d", declared, low))
		}
		high = min(high, declared)
	case flag&4 != 0:
		r.fail(err64)
	default:
		r.fail(errThreads)
	}
	if uint64(low) > uint64(limit) {
		r.fail(fmt.Errorf("%w%s", over(what, uint64(low), uint64(limit)), advice))
	}
	return low, high
}

func (s *source) readTables(r *reader) error {
	total := 0
	for n := r.count("tables", maxTables); n > 0 && r.err == nil; n-- {
		t := table{typ: r.byte()}
		if r.err == nil && !isReference(t.typ) {
			return fmt.Errorf("table %d has the %s, which is not supported", len(s.tables), typeName(t.typ))
		}
		t.min, t.max = r.sizes("table entries", s.limits.TableEntries, "")
		if r.err != nil {
			return fmt.Errorf("table %d %w", len(s.tables), r.err)
		}
		total += int(t.min)
		s.tables = append(s.tables, t)
	}
	if total > s.limits.TableEntries {
		r.fail(over("table entries", uint64(total), uint64(s.limits.TableEntries)))
	}
	return nil
}

func (s *source) readMemory(r *reader) error {
	for n := r.count("memories", 1); n > 0 && r.err == nil; n-- {
		var m memory
		m.min, m.max = r.sizes("pages of 64 KB", s.limits.MemoryPages, " (see --plugin-memory-bytes)")
		s.memory = append(s.memory, m)
	}
	return nil
}

func (s *source) readGlobals(r *reader) error {
	for n := r.count("globals", maxGlobals); n > 0 && r.err == nil; n-- {
		g := global{typ: r.valueType()}
		mutable := r.byte()
		if r.err == nil && mutable > 1 {
			return fmt.Errorf("global %d has the mutability %d", len(s.globals), mutable)
		}
		if g.mutable = mutable == 1; g.mutable {
			s.mutable++
		}
		var err error
		if g.init, err = s.constant(r, g.typ); err != nil || r.err != nil {
			return fmt.Errorf("global %d %w", len(s.globals), cmp.Or(r.err, err))
		}
		s.globals = append(s.globals, g)
	}
	return nil
}

func (s *source) readExports(r *reader) error {
	size, seen := 0, map[string]bool{}
	for n := r.count("exports", maxExports); n > 0 && r.err == nil; n-- {
		e := export{name: r.name(), kind: r.byte(), index: r.u32()}
		if r.err != nil {
			break
		}
		size += len(e.name)
		switch {
		case seen[e.name]:
			return fmt.Errorf("export %.100q is there twice", e.name)
		case strings.HasPrefix(e.name, ReservedPrefix):
			return fmt.Errorf("export %.100q is reserved: no name may begin with %q", e.name, ReservedPrefix)
		case size > maxNames:
			return fmt.Errorf("the names of all exports have more than %d bytes", maxNames)
		}
		there := [...]int{len(s.functions), len(s.tables), len(s.memory), len(s.globals)}
		if int(e.kind) >= len(there) || uint64(e.index) >= uint64(there[e.kind]) {
			return fmt.Errorf("export %.100q names what is not there", e.name)
		}
		if e.kind == kindFunction {
			s.declared[e.index] = true
		}
		seen[e.name] = true
		s.exports = append(s.exports, e)
	}
	return nil
}

func (s *source) readElements(r *reader) error {
	total := 0
	for n := r.count("segments", s.limits.ModuleBytes/segmentSize); n > 0 && r.err == nil; n-- {
		e := element{flags: r.u32(), typ: Funcref}
		err := s.elementHead(r, &e)
		items := r.count("entries", s.limits.TableEntries-total)
		total += items
		for ; items > 0 && err == nil && r.err == nil; items-- {
			var c constant
			if e.flags&4 != 0 {
				c, err = s.constant(r, e.typ)
			} else {
				c, err = s.functionItem(r)
			}
			e.items = append(e.items, c)
		}
		if err = cmp.Or(r.err, err, s.checkBounds(e)); err != nil {
			return fmt.Errorf("element segment %d %w", len(s.elements), err)
		}
		s.elements = append(s.elements, e)
	}
	return nil
}

func (s *source) elementHead(r *reader, e *element) (err error) {
	if e.flags > 7 {
		return fmt.Errorf("has the unknown form %d", e.flags)
	}
	if active := e.flags&1 == 0; active {
		if e.flags&2 != 0 {
			e.table = r.u32()
		}
		if e.offset, err = s.constant(r, I32); err != nil {
			return err
		}
	}
	if e.flags&3 == 0 {
		return nil
	}
	kind := r.byte()
	switch {
	case r.err != nil:
	case e.flags&4 == 0 && kind != 0:
		return fmt.Errorf("has entries of the kind %d, which is not supported", kind)
	case e.flags&4 != 0 && !isReference(kind):
		return fmt.Errorf("has entries of the %s, which is not supported", typeName(kind))
	case e.flags&4 != 0:
		e.typ = kind
	}
	return nil
}

// functionItem reads a table entry that consists only of a function's index.
func (s *source) functionItem(r *reader) (constant, error) {
	i := r.u32()
	if uint64(i) >= uint64(len(s.functions)) && r.err == nil {
		return constant{}, fmt.Errorf("names function %d of %d", i, len(s.functions))
	}
	s.declared[i] = true
	return constant{typ: Funcref, function: true, value: i}, nil
}

// checkBounds checks an active segment against its table. If it were out of bounds, creating an instance would fail
// later, when the uploader can no longer be told.
func (s *source) checkBounds(e element) error {
	if e.flags&1 != 0 {
		return nil
	}
	if uint64(e.table) >= uint64(len(s.tables)) {
		return fmt.Errorf("is of table %d of %d", e.table, len(s.tables))
	}
	t := s.tables[e.table]
	if e.typ != t.typ {
		return fmt.Errorf("has entries of %s for a table of %s", typeName(e.typ), typeName(t.typ))
	}
	if uint64(e.offset.value)+uint64(len(e.items)) > uint64(t.min) {
		return errors.New("lies outside its table")
	}
	return nil
}

func (s *source) readCode(r *reader) error {
	for n := r.count("functions", s.limits.Functions); n > 0 && r.err == nil; n-- {
		body := r.body()
		if len(body.b) > s.limits.BodyBytes {
			return fmt.Errorf("function %d has %d bytes of code, the limit is %d", len(s.imports)+len(s.bodies), len(body.b), s.limits.BodyBytes)
		}
		s.bodies = append(s.bodies, body.b)
	}
	return nil
}

func (s *source) readData(r *reader) error {
	s.rawData = r.b
	for n := r.count("segments", s.limits.ModuleBytes/segmentSize); n > 0 && r.err == nil; n-- {
		form, offset, err := r.u32(), constant{}, error(nil)
		if form == 2 && r.u32() != 0 || form > 2 {
			r.fail(errors.New("has a form that is not supported"))
		}
		if form != 1 {
			offset, err = s.constant(r, I32)
		}
		size := uint64(len(r.bytes(r.u32())))
		switch {
		case r.err != nil || err != nil:
			err = cmp.Or(r.err, err)
		case form != 1 && len(s.memory) == 0:
			err = errors.New("is for a memory that the module does not have")
		case form != 1 && uint64(offset.value)+size > uint64(s.memory[0].min)<<16:
			err = errors.New("lies outside the memory")
		}
		if err != nil {
			return fmt.Errorf("data segment %d %w", len(s.data), err)
		}
		s.data = append(s.data, uint32(size))
	}
	return nil
}
