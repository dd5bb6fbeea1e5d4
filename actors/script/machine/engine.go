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

// engine wraps the parts of the QuickJS C API that scripts need. The existing Go wrapper is
// unsuitable because it keeps some engine state on the Go heap, where a memory snapshot cannot
// restore it.
type engine struct {
	*arena

	runtime, context uintptr
	// host handles the script's calls to Go, such as HTTP requests. If it returns an error, the
	// script is aborted without running its catch or finally blocks.
	host HostFunc
	// abortErr is the error, if any, from a failed call to Go (the field host) that aborted the
	// script.
	abortErr error
	// unhandledRejections maps each rejected promise that has no handler to its error.
	unhandledRejections map[jsValue]error
	// libraries maps the name of each library that the script has loaded to its source code.
	libraries map[string]string
	// interrupted is set to make QuickJS stop the running script.
	interrupted atomic.Bool
}

// enginesByContext maps each QuickJS context to its *engine, so that callbacks from C can find
// their engine.
var enginesByContext sync.Map //nolint:gochecknoglobals // callbacks from C cannot be closures

// jsValue is a JavaScript value. Values are never freed individually, because restoring the memory
// snapshot reclaims them.
type jsValue = libquickjs.TJSValue

// jsError is an uncaught JavaScript exception with its message and stack trace.
type jsError struct{ message, stack string }

func (e *jsError) Error() string { return e.message }

// newEngine creates a QuickJS runtime and context that allocate all their memory from one private
// region (arena).
func newEngine() (*engine, error) {
	tls := libc.NewTLS()
	m, err := newArena(tls)
	if err != nil {
		return nil, err
	}
	e := &engine{arena: m, libraries: map[string]string{}, unhandledRejections: map[jsValue]error{}}
	e.runtime = libquickjs.XJS_NewRuntime2(tls, allocatorAddress(), m.base)
	if e.runtime != 0 {
		e.context = libquickjs.XJS_NewContext(tls, e.runtime)
	}
	if e.context == 0 {
		e.close()
		return nil, errors.New("cannot start QuickJS")
	}
	enginesByContext.Store(e.context, e)
	libquickjs.XJS_SetInterruptHandler(tls, e.runtime, funcPointer(interruptHandler), e.context)
	libquickjs.XJS_SetHostPromiseRejectionTracker(tls, e.runtime, funcPointer(trackPromiseRejection), e.context)
	return e, nil
}

// close releases the engine's memory in one piece, without running QuickJS's cleanup.
func (e *engine) close() {
	enginesByContext.Delete(e.context)
	e.free()
	e.tls.Close()
}

// setLimits sets the memory and stack limits for the next script. The memory limit is in addition
// to the size of the snapshot.
func (e *engine) setLimits(limits Limits) {
	libquickjs.XJS_SetMemoryLimit(e.tls, e.runtime, libquickjs.Size_t(uint64(len(e.snapshot))+limits.Memory))
	libquickjs.XJS_SetMaxStackSize(e.tls, e.runtime, libquickjs.Size_t(limits.Stack))
}

// reset restores the engine's memory snapshot and clears all state of the last script.
func (e *engine) reset() {
	e.restoreSnapshot()
	e.host, e.abortErr = nil, nil
	clear(e.libraries)
	clear(e.unhandledRejections)
	e.interrupted.Store(false)
}

// funcPointer returns the address through which the transpiled C code can call the Go function f. f
// must not be a closure.
func funcPointer(f any) uintptr {
	return (*[2]uintptr)(unsafe.Pointer(&f))[1] //nolint:gosec // modernc.org/libc builds function pointers in the same way
}

// interruptHandler is polled by QuickJS while a script runs. It returns 1 to stop the script.
func interruptHandler(_ *libc.TLS, _, context uintptr) int32 {
	if e, ok := enginesByContext.Load(context); ok && e.(*engine).interrupted.Load() {
		return 1
	}
	return 0
}

// trackPromiseRejection is called by QuickJS when a promise is rejected without a handler, and
// again if a handler is attached later.
func trackPromiseRejection(_ *libc.TLS, context uintptr, promise, reason jsValue, handled int32, _ uintptr) {
	found, _ := enginesByContext.Load(context)
	e, _ := found.(*engine)
	if handled != 0 {
		delete(e.unhandledRejections, promise)
		return
	}
	e.unhandledRejections[promise] = e.newJSError(reason)
}

// runPendingJobs runs the script's queued promise jobs, such as the code after an "await". It
// returns the error that aborted the script, or else an unhandled promise rejection, if any.
func (e *engine) runPendingJobs() error {
	for e.abortErr == nil && !e.interrupted.Load() && libquickjs.XJS_ExecutePendingJob(e.tls, e.runtime, 0) != 0 {
	}
	if e.abortErr != nil {
		return e.abortErr
	}
	for _, err := range e.unhandledRejections {
		return err
	}
	return nil
}

// bindFunction exposes f to JavaScript as a global function that takes two string arguments.
func (e *engine) bindFunction(name string, f func(*libc.TLS, uintptr, jsValue, int32, uintptr) jsValue) {
	raw := e.newCString(name)
	defer e.freeCString(raw)
	e.setGlobal(name, libquickjs.XJS_NewCFunction2(e.tls, e.context, funcPointer(f), raw, 2, libquickjs.EJS_CFUNC_generic, 0))
}

// setGlobal sets a property of the JavaScript global object.
func (e *engine) setGlobal(name string, v jsValue) {
	raw := e.newCString(name)
	defer e.freeCString(raw)
	libquickjs.XJS_SetPropertyStr(e.tls, e.context, libquickjs.XJS_GetGlobalObject(e.tls, e.context), raw, v)
}

// jsLoadLibrary implements the JavaScript function __load(name, source). It evaluates a library's
// source code and returns the resulting value.
func jsLoadLibrary(tls *libc.TLS, context uintptr, _ jsValue, _ int32, argv uintptr) jsValue {
	found, _ := enginesByContext.Load(context)
	e, _ := found.(*engine)
	args := (*[2]jsValue)(toPointer(argv)) // QuickJS pads missing arguments with undefined
	name, src := e.toGoString(args[0]), e.toGoString(args[1])
	e.libraries[name] = src
	file, cSource := e.newCString(libraryFilePrefix+name), e.newCString(src)
	defer e.freeCString(file)
	defer e.freeCString(cSource)
	return libquickjs.XJS_Eval(tls, context, cSource, libquickjs.Size_t(len(src)), file, 0)
}

// jsCallHost implements the JavaScript function __host(op, argsJSON), through which scripts call
// Go, for example to send an HTTP request. If the Go handler fails, it aborts the script with an
// uncatchable exception.
func jsCallHost(tls *libc.TLS, context uintptr, _ jsValue, _ int32, argv uintptr) jsValue {
	found, _ := enginesByContext.Load(context)
	e, _ := found.(*engine)
	args := (*[2]jsValue)(toPointer(argv)) // QuickJS pads missing arguments with undefined
	result, err := e.host(e.toGoString(args[0]), e.toGoString(args[1]))
	if err == nil {
		return e.newJSString(result)
	}
	e.abortErr = err
	msg := e.newCString("ended")
	defer e.freeCString(msg)
	out := libquickjs.XJS_ThrowInternalError(tls, context, msg, 0)
	libquickjs.XJS_SetUncatchableException(tls, context, 1)
	return out
}

// newCString copies s to a C string, which the caller must release with freeCString. It panics if
// the allocation fails.
func (e *engine) newCString(s string) uintptr {
	raw, err := libc.CString(s)
	if err != nil {
		panic(err)
	}
	return raw
}

func (e *engine) freeCString(raw uintptr) { libc.Xfree(e.tls, raw) }

// newJSString converts a Go string to a JavaScript string.
func (e *engine) newJSString(s string) jsValue {
	raw := e.newCString(s)
	defer e.freeCString(raw)
	return libquickjs.XJS_NewStringLen(e.tls, e.context, raw, libquickjs.Size_t(len(s)))
}

// toGoString converts a JavaScript value to a string. It returns "" if the conversion fails.
func (e *engine) toGoString(v jsValue) string {
	length := e.tls.Alloc(8)
	defer e.tls.Free(8)
	cString := libquickjs.XJS_ToCStringLen2(e.tls, e.context, length, v, 0)
	if cString == 0 {
		return ""
	}
	return string(bytesAt(cString, *(*uintptr)(toPointer(length))))
}

func (e *engine) property(object jsValue, name string) jsValue {
	raw := e.newCString(name)
	defer e.freeCString(raw)
	return libquickjs.XJS_GetPropertyStr(e.tls, e.context, object, raw)
}

func (e *engine) global(name string) jsValue {
	return e.property(libquickjs.XJS_GetGlobalObject(e.tls, e.context), name)
}

// eval runs JavaScript source code. file is the name that appears in stack traces.
func (e *engine) eval(file, src string) (jsValue, error) { return e.evalWithFlags(file, src, 0) }

// compile compiles JavaScript source code without running it. Pass the result to execute.
func (e *engine) compile(file, src string) (jsValue, error) {
	return e.evalWithFlags(file, src, libquickjs.MJS_EVAL_FLAG_COMPILE_ONLY)
}

// evalWithFlags runs or only compiles the JavaScript in src, as QuickJS's JS_Eval flags specify.
// file is the name that appears in stack traces. An exception is returned as an error.
func (e *engine) evalWithFlags(file, src string, flags int32) (jsValue, error) {
	raw, name := e.newCString(src), e.newCString(file)
	defer e.freeCString(raw)
	defer e.freeCString(name)
	return e.checkException(libquickjs.XJS_Eval(e.tls, e.context, raw, libquickjs.Size_t(len(src)), name, flags))
}

func (e *engine) execute(program jsValue) (jsValue, error) {
	return e.checkException(libquickjs.XJS_EvalFunction(e.tls, e.context, program))
}

// marshalBytecode serializes a compiled program, so that another engine can load it with
// unmarshalBytecode.
func (e *engine) marshalBytecode(program jsValue) []byte {
	length := e.tls.Alloc(8)
	defer e.tls.Free(8)
	raw := libquickjs.XJS_WriteObject(e.tls, e.context, length, program, libquickjs.MJS_WRITE_OBJ_BYTECODE)
	return slices.Clone(bytesAt(raw, *(*uintptr)(toPointer(length))))
}

// unmarshalBytecode loads a compiled program from serialized QuickJS bytecode, without running it.
func (e *engine) unmarshalBytecode(bytecode []byte) jsValue {
	raw := libc.Xmalloc(e.tls, libc.Tsize_t(len(bytecode)))
	defer libc.Xfree(e.tls, raw)
	copy(bytesAt(raw, uintptr(len(bytecode))), bytecode)
	return libquickjs.XJS_ReadObject(e.tls, e.context, raw, libquickjs.Size_t(len(bytecode)), libquickjs.MJS_READ_OBJ_BYTECODE)
}

// call calls the JavaScript function f with one string argument.
func (e *engine) call(f jsValue, argument string) (jsValue, error) {
	const size = 16 // size of a jsValue in bytes
	argv := e.tls.Alloc(size)
	defer e.tls.Free(size)
	*(*jsValue)(toPointer(argv)) = e.newJSString(argument)
	return e.checkException(libquickjs.XJS_Call(e.tls, e.context, f, jsValue{Ftag: libquickjs.EJS_TAG_UNDEFINED}, 1, argv))
}

// checkException returns v, the result of a QuickJS call, or an error if that call threw an
// exception. If the script was aborted because one of its calls to Go failed, it returns that Go
// error instead of the JavaScript exception.
func (e *engine) checkException(v jsValue) (jsValue, error) {
	if v.Ftag != libquickjs.EJS_TAG_EXCEPTION {
		return v, nil
	}
	if e.abortErr != nil {
		return v, e.abortErr
	}
	return v, e.newJSError(libquickjs.XJS_GetException(e.tls, e.context))
}

func (e *engine) newJSError(exception jsValue) error {
	return &jsError{message: e.toGoString(exception), stack: e.toGoString(e.property(exception, "stack"))}
}
