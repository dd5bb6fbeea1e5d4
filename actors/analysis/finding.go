package analysis

import (
	"cmp"
	"fmt"
	"strings"

	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
)

// Kind is the machine-readable code of a Finding.
type Kind string

// Kinds of findings.
const (
	// NoCredential is a path that verifies no credential of the user whom it logs in.
	NoCredential Kind = "no-credential"
	// SessionOnly is a path that neither names a user nor verifies a credential. The engine then
	// uses the user of the request's session, and fails a login that has no session.
	SessionOnly Kind = "session-only"
	// FewerCredentials is a path that verifies fewer credentials than the earlier version required
	// of the same user.
	FewerCredentials Kind = "fewer-credentials"
	// UnverifiedChange is a path to a node that changes an account of which no credential was verified.
	UnverifiedChange Kind = "unverified-change"
	// UnfoundedAuthentication is a path to an External Authentication node that passes no script or
	// external service.
	UnfoundedAuthentication Kind = "unfounded-authentication"
)

// EndsInSuccess reports whether a path of this kind leads to success. Other paths end with the reported node.
func (k Kind) EndsInSuccess() bool {
	return k == NoCredential || k == SessionOnly || k == FewerCredentials
}

// Finding reports a path that verifies too few credentials.
type Finding struct {
	Kind Kind
	// Unknown is true if the result depends on a node that the analysis cannot see into: a script,
	// an external service, an unknown node type or a missing inner journey.
	Unknown bool
	// NeedsDeclaration is true if only a script or an external service can have authenticated the user, and no
	// External Authentication node declares that it has. The login and its session then cannot change credentials.
	NeedsDeclaration bool
	// Decider is the step at the node that makes the result unknown, such as a script. It is nil if the
	// path has no such node.
	Decider *Step
	// Verified holds the credentials that the path verifies, and Before is how many the earlier
	// version required. Both are set only for FewerCredentials.
	Verified fact.Credentials
	Before   int
	// Path is a shortest example. The steps of an inner journey precede the step of the node that
	// calls it. Truncated is true if the path is so long that its beginning is omitted.
	Path      []Step
	Truncated bool
}

// Step is a node on a path, and the outcome that the path takes there.
type Step struct {
	Journey string       `json:"journey"`
	Node    tree.NodeID  `json:"node"`
	Name    string       `json:"name"`
	Outcome tree.Outcome `json:"outcome"`
}

// label returns the node's quoted name, which is safe to print on a terminal.
func (s Step) label() string { return fmt.Sprintf("%q", cmp.Or(s.Name, string(s.Node))) }

// rank orders findings by urgency, the most urgent first.
func (f Finding) rank() int {
	switch {
	case !f.Unknown:
		return 0
	case f.NeedsDeclaration:
		return 1
	}
	return 2
}

// Summary describes the finding in one sentence, without its path.
func (f Finding) Summary() string {
	text := "a path to success verifies no credential"
	switch {
	case f.Kind == UnverifiedChange:
		text = "a path changes an account before it verifies a credential of that account"
	case f.Kind == UnfoundedAuthentication:
		text = "a path reaches an External Authentication node without passing a script or external service"
	case f.Kind == SessionOnly:
		text += ", and succeeds only for users who already have a session"
	case f.Kind == FewerCredentials && f.Before == f.Verified.Count():
		return fmt.Sprintf("a path to success verifies only %s, and it is unknown whether a script or other node of the earlier version verified more", f.Verified)
	case f.Kind == FewerCredentials:
		text = fmt.Sprintf("a path to success verifies only %s, but the earlier version required %d credentials", f.Verified, f.Before)
	}
	switch {
	case !f.Unknown:
		return text
	case f.Decider == nil: // the node is in the omitted part of the path
		return text + "; the result is unknown"
	}
	return fmt.Sprintf("%s; the result is unknown, because it depends on node %s", text, f.Decider.label())
}

// FormatPath returns the example path as one line. Nodes that are not in the named journey are
// prefixed with the name of their inner journey.
func (f Finding) FormatPath(journey string) string {
	var parts []string
	if f.Truncated {
		parts = append(parts, "...")
	}
	for _, step := range f.Path {
		part := step.label()
		if step.Journey != journey {
			part = fmt.Sprintf("%q/%s", step.Journey, part)
		}
		parts = append(parts, fmt.Sprintf("%s (%s)", part, step.Outcome))
	}
	if f.Kind.EndsInSuccess() {
		parts = append(parts, "success")
	}
	return strings.Join(parts, " > ")
}
