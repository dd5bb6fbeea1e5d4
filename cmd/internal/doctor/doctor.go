// Package doctor answers what keeps a member from working, or soon will: small checks of its
// files, its machine and its neighbours. Each gets the network and the clock that it uses,
// looks without changing anything, and says in one sentence what would help.
package doctor

import (
	"context"
	"fmt"
	"net"

	"sojourn/cmd/internal/config"
)

// Verdict is how a check came out.
type Verdict string

// The verdicts. A warning is for what works now, and may not for long or for everybody.
const (
	OK      Verdict = "ok"
	Warning Verdict = "warning"
	Fault   Verdict = "fault"
)

// Finding is what a check found.
type Finding struct {
	Verdict Verdict `json:"verdict"`
	Check   string  `json:"check"` // what was looked at: "disk"
	Text    string  `json:"text"`
	// Remedy is a sentence that says what to do; empty when all is well.
	Remedy string `json:"remedy,omitempty"`
}

// Dial connects as net.Dialer does.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

func well(check, format string, args ...any) Finding {
	return Finding{Verdict: OK, Check: check, Text: fmt.Sprintf(format, args...)}
}

// but is a finding that is not well: what would help, and how bad it is.
func (f Finding) but(v Verdict, remedy string) Finding {
	f.Verdict, f.Remedy = v, remedy
	return f
}

// Configuration is the finding that a fault of the configuration is.
func Configuration(f config.Fault) Finding {
	return well("configuration", "%s", f).but(Fault, "fix this first, because the other checks need a valid configuration")
}

// Doubt is the finding that a warning about the configuration is.
func Doubt(f config.Fault) Finding {
	return well("configuration", "%s", f.Message).but(Warning, "set "+f.Key)
}
