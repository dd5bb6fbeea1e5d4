// Package doctor implements the checks of "sojourn doctor", which find what keeps a member from
// working or soon will: in its files, on its machine and in its cluster. The checks receive the
// network and the clock as arguments, change nothing, and suggest a remedy in one sentence.
package doctor

import (
	"context"
	"fmt"
	"net"

	"sojourn/cmd/internal/config"
)

// Severity is the result of a check: OK, Warning or Failure.
type Severity string

// These are the severities. A Warning means that something works now, but may not for long or not
// for all users.
const (
	OK      Severity = "ok"
	Warning Severity = "warning"
	Failure Severity = "fault"
)

// Finding is the result of one check.
type Finding struct {
	Severity Severity `json:"verdict"`
	Check    string   `json:"check"` // name of the check, such as "disk"
	Message  string   `json:"text"`
	// Remedy is a sentence that explains how to fix the problem. It is empty if Severity is OK.
	Remedy string `json:"remedy,omitempty"`
}

// DialFunc has the signature of net.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// newFinding returns a finding with the severity OK. Call withRemedy on it to report a problem.
func newFinding(check, format string, args ...any) Finding {
	return Finding{Severity: OK, Check: check, Message: fmt.Sprintf(format, args...)}
}

// withRemedy returns a copy of f that reports a problem, with the given severity and remedy.
func (f Finding) withRemedy(severity Severity, remedy string) Finding {
	f.Severity, f.Remedy = severity, remedy
	return f
}

// ConfigError converts a configuration error to a finding with the severity Failure.
func ConfigError(problem config.Problem) Finding {
	return newFinding("configuration", "%s", problem).withRemedy(Failure, "fix this first, because the other checks need a valid configuration")
}

// ConfigWarning converts a warning about the configuration to a finding with the severity Warning.
func ConfigWarning(problem config.Problem) Finding {
	return newFinding("configuration", "%s", problem.Message).withRemedy(Warning, "set "+problem.Key)
}
