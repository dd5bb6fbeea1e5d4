package machine

import (
	"fmt"
	"strings"

	"sojourn/actors/script"
)

// translateError converts a JavaScript exception to a *script.Error that gives the position in the
// script or reports the time limit. Other errors, which come from the script's calls to Go, are
// returned unchanged.
func (e *engine) translateError(limits Limits, src string, err error) error {
	jsErr, isJSError := err.(*jsError) //nolint:errorlint // checkException never wraps a *jsError
	switch {
	case !isJSError:
		return err
	case e.interrupted.Load():
		return &script.Error{Text: "stopped at the time limit, after " + limits.Time.String() + " of computing"}
	}
	out := &script.Error{Text: jsErr.message}
	out.Script, out.Line, out.Column = errorPosition(jsErr.stack)
	if out.Script != "" {
		src = e.libraries[out.Script]
	}
	if out.Text == "null" || out.Text == "" { // QuickJS throws null if it has no memory left for an error object
		out.Text = "the script threw null or ran out of memory"
	}
	if name := calleeFromStack(src, jsErr.stack); name != "" && strings.HasSuffix(out.Text, ": not a function") {
		out.Text = strings.TrimSuffix(out.Text, "not a function") + name + " is not a function"
	}
	return out
}

// calleeFromStack returns the name of the function that the script was calling in the innermost
// frame of a stack trace. It returns "" if the callee has no name or the call is outside the
// script.
func calleeFromStack(src, stack string) string {
	innermost, _, _ := strings.Cut(stack, "\n")
	if function, native := strings.CutSuffix(strings.TrimSpace(innermost), " (native)"); native {
		return "what " + strings.TrimPrefix(function, "at ") + " calls"
	}
	if _, line, column := errorPosition(innermost); line > 0 {
		return calleeAt(src, line, column)
	}
	return ""
}

// errorPosition returns the position of the innermost stack frame that is in the script or in one
// of its libraries. library is empty for the script itself. Frames have the form "at f
// (<eval>:7:3)".
func errorPosition(stack string) (library string, line, column int) {
	for frame := range strings.Lines(stack) {
		_, position, found := strings.Cut(frame, scriptFile+":")
		if !found {
			if _, position, found = strings.Cut(frame, libraryFilePrefix); !found {
				continue
			}
			end := strings.LastIndexByte(position, ':')
			end = strings.LastIndexByte(position[:max(end, 0)], ':')
			library, position = position[:max(end, 0)], position[end+1:]
		}
		if n, _ := fmt.Sscanf(position, "%d:%d", &line, &column); n > 0 { // a missing column stays zero
			return library, line, column
		}
	}
	return "", 0, 0
}
