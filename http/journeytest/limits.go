package journeytest

import (
	"bytes"
	"fmt"
	"strings"
)

// Limits on one login in the sandbox. They bound its memory, because the sandbox also runs inside
// servers.
const (
	maxEffects    = 1000 // script runs, password checks and other side effects of nodes
	maxCalls      = 100
	maxURLBytes   = 8 << 10
	maxEmails     = 100
	maxEmailBytes = 64 << 10
	maxUserBytes  = 128 << 10
	maxLogBytes   = 128 << 10
	maxTextBytes  = 2000 // a value or message that is only displayed
)

var errTooManyEffects = fmt.Errorf("the login was stopped after %d script runs and other actions: check the journey for a loop", maxEffects)

// boundedLog is a buffer that discards writes once it holds maxLogBytes.
type boundedLog struct{ buffer bytes.Buffer }

func (l *boundedLog) Write(line []byte) (int, error) {
	l.buffer.Write(line[:min(len(line), maxLogBytes-l.buffer.Len())])
	return len(line), nil
}

func (l *boundedLog) String() string { return l.buffer.String() }

// truncate returns text, or a copy of its first limit bytes with an ellipsis.
func truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}
