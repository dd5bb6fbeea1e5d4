package machine

import (
	"fmt"
	"strings"

	"sojourn/actors/script"
)

// failed says why a script ended: because of its host, of its time, or by its own fault.
func (e *engine) failed(l Limits, text string, err error) error {
	fault, own := err.(*thrown) //nolint:errorlint // result makes it
	switch {
	case !own:
		return err
	case e.late.Load():
		return &script.Error{Text: "stopped at the time limit, after " + l.Time.String() + " of computing"}
	}
	out := &script.Error{Text: fault.text}
	out.Script, out.Line, out.Column = placeOf(fault.stack)
	if out.Script != "" {
		text = e.libraries[out.Script]
	}
	if out.Text == "null" || out.Text == "" { // as an error is for which no memory is left
		out.Text = "the script threw null or ran out of memory"
	}
	if name := calledAt(text, fault.stack); name != "" && strings.HasSuffix(out.Text, ": not a function") {
		out.Text = strings.TrimSuffix(out.Text, "not a function") + name + " is not a function"
	}
	return out
}

// calledAt is what a script calls at the place where it was stopped, as a stack trace has it. It is empty when that
// has no name, or is not in the script itself.
func calledAt(text, stack string) string {
	innermost, _, _ := strings.Cut(stack, "\n")
	if function, native := strings.CutSuffix(strings.TrimSpace(innermost), " (native)"); native {
		return "what " + strings.TrimPrefix(function, "at ") + " calls"
	}
	if _, line, column := placeOf(innermost); line > 0 {
		return calleeAt(text, line, column)
	}
	return ""
}

// placeOf is where a script has failed, by a stack trace, whose innermost frame comes first:
// "    at f (<eval>:7:3)". In a library that is said by its name.
func placeOf(stack string) (library string, line, column int) {
	for frame := range strings.Lines(stack) {
		_, at, ours := strings.Cut(frame, scriptFile+":")
		if !ours {
			if _, at, ours = strings.Cut(frame, libraryFile); !ours {
				continue
			}
			end := strings.LastIndexByte(at, ':')
			end = strings.LastIndexByte(at[:max(end, 0)], ':')
			library, at = at[:max(end, 0)], at[end+1:]
		}
		if n, _ := fmt.Sscanf(at, "%d:%d", &line, &column); n > 0 { // what it does not find stays zero
			return library, line, column
		}
	}
	return "", 0, 0
}
