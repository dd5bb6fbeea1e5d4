package machine

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"modernc.org/libc"
	"modernc.org/libquickjs"
)

// engine is QuickJS by its C interface, as far as scripts need it. A package for Go exists,
// but keeps a part of a machine's state itself, where memory cannot restore it.
type engine struct {
	*memory

	runtime, context uintptr
	// host answers what the bindings ask. With an error the script ends at once: no catch
	// and no finally of it runs.
	host Ask
	// stopped is that error.
	stopped error
	// rejected are promises that nobody has taken the error of.
	rejected map[value]error
	// libraries are the texts of those that the script has loaded.
	libraries map[string]string
	// late says that the script is to end.
	late atomic.Bool
}

// engines are those of this process by their contexts: functions that C calls have no other
// way back to them.
var engines sync.Map //nolint:gochecknoglobals // see there

// value is one of JavaScript. It is not freed: restore does that.
type value = libquickjs.TJSValue

// thrown is what JavaScript has thrown: its text, and where.
type thrown struct{ text, stack string }

func (t *thrown) Error() string { return t.text }

func newEngine() (*engine, error) {
	tls := libc.NewTLS()
	m, err := newMemory(tls)
	if err != nil {
		return nil, err
	}
	e := &engine{memory: m, libraries: map[string]string{}, rejected: map[value]error{}}
	e.runtime = libquickjs.XJS_NewRuntime2(tls, allocatorAt(), m.base)
	if e.runtime != 0 {
		e.context = libquickjs.XJS_NewContext(tls, e.runtime)
	}
	if e.context == 0 {
		e.close()
		return nil, errors.New("cannot start QuickJS")
	}
	engines.Store(e.context, e)
	libquickjs.XJS_SetInterruptHandler(tls, e.runtime, function(interrupted), e.context)
	libquickjs.XJS_SetHostPromiseRejectionTracker(tls, e.runtime, function(rejects), e.context)
	return e, nil
}

// close gives back what QuickJS has taken, without asking it.
func (e *engine) close() {
	engines.Delete(e.context)
	e.free()
	e.tls.Close()
}

// limit bounds what comes, beside the memory that is kept.
func (e *engine) limit(l Limits) {
	libquickjs.XJS_SetMemoryLimit(e.tls, e.runtime, libquickjs.Size_t(uint64(len(e.kept))+l.Memory))
	libquickjs.XJS_SetMaxStackSize(e.tls, e.runtime, libquickjs.Size_t(l.Stack))
}

// reset makes the engine as it was when its memory was kept.
func (e *engine) reset() {
	e.restore()
	e.host, e.stopped = nil, nil
	clear(e.libraries)
	clear(e.rejected)
	e.late.Store(false)
}

// function is the address by which C calls a function of Go. It must be none that has
// variables of others.
func function(f any) uintptr {
	return (*[2]uintptr)(unsafe.Pointer(&f))[1] //nolint:gosec // what libc does for its own
}

func interrupted(_ *libc.TLS, _, context uintptr) int32 {
	if e, ok := engines.Load(context); ok && e.(*engine).late.Load() {
		return 1
	}
	return 0
}

func rejects(_ *libc.TLS, context uintptr, promise, reason value, handled int32, _ uintptr) {
	found, _ := engines.Load(context)
	e, _ := found.(*engine)
	if handled != 0 {
		delete(e.rejected, promise)
		return
	}
	e.rejected[promise] = e.thrown(reason)
}

// settle does what a script has left for later: what stands after an "await".
func (e *engine) settle() error {
	for e.stopped == nil && !e.late.Load() && libquickjs.XJS_ExecutePendingJob(e.tls, e.runtime, 0) != 0 {
	}
	if e.stopped != nil {
		return e.stopped
	}
	for _, err := range e.rejected {
		return err
	}
	return nil
}

// bind gives bindings a function of two texts, by a name.
func (e *engine) bind(name string, f func(*libc.TLS, uintptr, value, int32, uintptr) value) {
	raw := e.textOfC(name)
	defer e.freeOfC(raw)
	e.set(name, libquickjs.XJS_NewCFunction2(e.tls, e.context, function(f), raw, 2, libquickjs.EJS_CFUNC_generic, 0))
}

// set gives the global object a property.
func (e *engine) set(name string, v value) {
	raw := e.textOfC(name)
	defer e.freeOfC(raw)
	libquickjs.XJS_SetPropertyStr(e.tls, e.context, libquickjs.XJS_GetGlobalObject(e.tls, e.context), raw, v)
}

// loaded gives what a library's program comes to: its name, and its text.
func loaded(tls *libc.TLS, context uintptr, _ value, _ int32, arguments uintptr) value {
	found, _ := engines.Load(context)
	e, _ := found.(*engine)
	given := (*[2]value)(pointer(arguments)) // QuickJS fills in what is not given
	name, text := e.text(given[0]), e.text(given[1])
	e.libraries[name] = text
	file, program := e.textOfC(libraryFile+name), e.textOfC(text)
	defer e.freeOfC(file)
	defer e.freeOfC(program)
	return libquickjs.XJS_Eval(tls, context, program, libquickjs.Size_t(len(text)), file, 0)
}

// asked asks the host.
func asked(tls *libc.TLS, context uintptr, _ value, _ int32, arguments uintptr) value {
	found, _ := engines.Load(context)
	e, _ := found.(*engine)
	given := (*[2]value)(pointer(arguments)) // as above
	answer, err := e.host(e.text(given[0]), e.text(given[1]))
	if err == nil {
		return e.newText(answer)
	}
	e.stopped = err
	text := e.textOfC("ended")
	defer e.freeOfC(text)
	out := libquickjs.XJS_ThrowInternalError(tls, context, text, 0)
	libquickjs.XJS_SetUncatchableException(tls, context, 1)
	return out
}

// textOfC is a text as C has it, until freeOfC. Without memory for it the process ends.
func (e *engine) textOfC(text string) uintptr {
	raw, err := libc.CString(text)
	if err != nil {
		panic(err)
	}
	return raw
}

func (e *engine) freeOfC(raw uintptr) { libc.Xfree(e.tls, raw) }

// newText makes a text of JavaScript.
func (e *engine) newText(text string) value {
	raw := e.textOfC(text)
	defer e.freeOfC(raw)
	return libquickjs.XJS_NewStringLen(e.tls, e.context, raw, libquickjs.Size_t(len(text)))
}

// text is a value as a text, empty where it cannot be made one.
func (e *engine) text(v value) string {
	length := e.tls.Alloc(8)
	defer e.tls.Free(8)
	text := libquickjs.XJS_ToCStringLen2(e.tls, e.context, length, v, 0)
	if text == 0 {
		return ""
	}
	return string(bytesAt(text, *(*uintptr)(pointer(length))))
}

func (e *engine) property(of value, name string) value {
	raw := e.textOfC(name)
	defer e.freeOfC(raw)
	return libquickjs.XJS_GetPropertyStr(e.tls, e.context, of, raw)
}

func (e *engine) global(name string) value {
	return e.property(libquickjs.XJS_GetGlobalObject(e.tls, e.context), name)
}

// eval runs a program. file is what stack traces call it.
func (e *engine) eval(file, text string) (value, error) { return e.program(file, text, 0) }

// compile makes a program that execute runs.
func (e *engine) compile(file, text string) (value, error) {
	return e.program(file, text, libquickjs.MJS_EVAL_FLAG_COMPILE_ONLY)
}

func (e *engine) program(file, text string, flags int32) (value, error) {
	raw, name := e.textOfC(text), e.textOfC(file)
	defer e.freeOfC(raw)
	defer e.freeOfC(name)
	return e.result(libquickjs.XJS_Eval(e.tls, e.context, raw, libquickjs.Size_t(len(text)), name, flags))
}

func (e *engine) execute(program value) (value, error) {
	return e.result(libquickjs.XJS_EvalFunction(e.tls, e.context, program))
}

// write makes bytes of a program that compile has made, and read a program of them.
func (e *engine) write(program value) []byte {
	length := e.tls.Alloc(8)
	defer e.tls.Free(8)
	raw := libquickjs.XJS_WriteObject(e.tls, e.context, length, program, libquickjs.MJS_WRITE_OBJ_BYTECODE)
	return slices.Clone(bytesAt(raw, *(*uintptr)(pointer(length))))
}

func (e *engine) read(program []byte) value {
	raw := libc.Xmalloc(e.tls, libc.Tsize_t(len(program)))
	defer libc.Xfree(e.tls, raw)
	copy(bytesAt(raw, uintptr(len(program))), program)
	return libquickjs.XJS_ReadObject(e.tls, e.context, raw, libquickjs.Size_t(len(program)), libquickjs.MJS_READ_OBJ_BYTECODE)
}

// call calls a function with a text.
func (e *engine) call(f value, text string) (value, error) {
	const size = 16 // of a value
	argument := e.tls.Alloc(size)
	defer e.tls.Free(size)
	*(*value)(pointer(argument)) = e.newText(text)
	return e.result(libquickjs.XJS_Call(e.tls, e.context, f, value{Ftag: libquickjs.EJS_TAG_UNDEFINED}, 1, argument))
}

func (e *engine) result(v value) (value, error) {
	if v.Ftag != libquickjs.EJS_TAG_EXCEPTION {
		return v, nil
	}
	if e.stopped != nil {
		return v, e.stopped
	}
	return v, e.thrown(libquickjs.XJS_GetException(e.tls, e.context))
}

func (e *engine) thrown(what value) error {
	return &thrown{text: e.text(what), stack: e.text(e.property(what, "stack"))}
}
