package tree

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/mail"
)

// ValidatedJourney is a journey of an import together with its validation report.
type ValidatedJourney struct {
	Journey

	Report Report
}

// ValidateImport validates each journey of an export as it would run after being imported into s,
// and returns the results in import order. A journey is also invalid if it calls an invalid inner
// tree of the same export, unless s already has a tree of that name.
func ValidateImport(s *Set, e Export, types Types) []ValidatedJourney {
	merged, invalid := s.WithExport(e), map[string]bool{}
	results := make([]ValidatedJourney, len(e.Journeys))
	for i, j := range e.Journeys {
		results[i] = ValidatedJourney{j, slices.Concat(Validate(merged, j.Tree.Name, types), validateEmailTemplates(j), validateProviders(j))}
		invalid[j.Tree.Name] = results[i].Report.Err() != nil
	}
	for changed := true; changed; {
		changed = false
		for i, j := range results {
			if invalid[j.Tree.Name] {
				continue
			}
			for id, vertex := range j.Tree.Nodes {
				inner := InnerTreeName(j.Nodes[id])
				if _, exists := s.Trees[inner]; exists || !invalid[inner] {
					continue
				}
				results[i].Report = append(results[i].Report, Problem{
					Severity: Error, Kind: KindMissingInner, Tree: j.Tree.Name, Node: id, DisplayName: vertex.DisplayName,
					Text: "the inner journey \"" + inner + "\" has errors, and the realm has no working version of it",
				})
				invalid[j.Tree.Name], changed = true, true
			}
			results[i].Report.sort()
		}
	}
	return results
}

// validateEmailTemplates reports the journey's email templates that are invalid, disabled or have
// an unresolved placeholder as their sender.
func validateEmailTemplates(j Journey) (report Report) {
	for _, name := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
		err := mail.CheckTemplateName(name)
		var t mail.Template
		if err == nil {
			t, err = mail.DecodeTemplate(j.EmailTemplates[name])
		}
		if err == nil && t.HasUnresolvedSender() {
			report = append(report, Problem{
				Severity: Warning, Kind: KindPlaceholder, Tree: j.Tree.Name, Text: fmt.Sprintf("email template %.80q: the sender %.80q needs a value on the server: set it in scripts.values", name, t.From),
			})
		}
		if err == nil && !t.Enabled {
			report = append(report, Problem{
				Severity: Warning, Kind: KindEmailTemplate, Tree: j.Tree.Name, Text: fmt.Sprintf("email template %.80q is disabled: no email will be sent", name),
			})
		}
		if err != nil {
			report = append(report, Problem{
				Severity: Error, Kind: KindEmailTemplate, Tree: j.Tree.Name, Text: fmt.Sprintf("email template %.80q: %v", name, err),
			})
		}
	}
	return report
}

// ValidJourneys returns the journeys whose validation reports contain no errors. Warnings are
// allowed.
func ValidJourneys(results []ValidatedJourney) []Journey {
	var valid []Journey
	for _, j := range results {
		if !slices.ContainsFunc(j.Report, func(p Problem) bool { return p.Severity == Error }) {
			valid = append(valid, j.Journey)
		}
	}
	return valid
}

// Severity distinguishes errors from warnings in a Report.
type Severity int

// An Error means that the tree cannot start, or that every login fails at the affected node. A
// Warning may be intentional, and PingAM runs such trees.
const (
	Error Severity = iota
	Warning
)

func (s Severity) String() string {
	if s == Warning {
		return "warning"
	}
	return "error"
}

// Kind is the machine-readable code of a Problem.
type Kind string

// Kinds of problems.
const (
	KindNoTree             Kind = "no-tree"             // the set has no tree with the requested name
	KindName               Kind = "name"                // the tree's name is invalid
	KindTooLarge           Kind = "too-large"           // the tree has more than MaxNodes nodes
	KindNoEntry            Kind = "no-entry"            // the entry node is not specified or not in the tree
	KindNodeID             Kind = "node-id"             // a node ID is not a UUID
	KindStaticID           Kind = "static-id"           // a node uses the reserved ID of Start, Success or Failure
	KindUnknownType        Kind = "unknown-type"        // the server does not support the node type
	KindMissingConfig      Kind = "missing-config"      // a node's configuration is missing (a warning, since PingAM accepts that) or has another type
	KindConfig             Kind = "config"              // a node has invalid attributes
	KindPlaceholder        Kind = "placeholder"         // warning: a placeholder needs a value on the server
	KindUnknownAttribute   Kind = "unknown-attribute"   // warning: the node type has no such attribute
	KindDangling           Kind = "dangling-connection" // warning, since PingAM accepts it: a connection leads to a missing node
	KindUnconnectedOutcome Kind = "unconnected-outcome" // warning, since a tenth of real journeys have one: an outcome is not connected
	KindUnknownOutcome     Kind = "unknown-outcome"     // warning: a connection starts at an outcome that the node lacks
	KindUnreachable        Kind = "unreachable-node"    // warning: no path leads from the entry node to the node
	KindNoSuccess          Kind = "no-success"          // warning: no path leads to Success
	KindMissingInner       Kind = "missing-inner-tree"  // an inner tree does not exist or is not specified
	KindDisabledInner      Kind = "disabled-inner-tree" // an inner tree is disabled
	KindRecursion          Kind = "recursion"           // warning: the tree calls itself through inner trees
	KindEmptyPage          Kind = "empty-page"          // warning, since PingAM accepts it: a page has no children
	KindNested             Kind = "nested"              // a page contains another page or an inner tree
	KindEmailTemplate      Kind = "email-template"      // an email template is invalid, or disabled (a warning)
	KindProvider           Kind = "identity-provider"   // warning: an identity provider's configuration is unusable
	KindPageOutcomes       Kind = "page-outcomes"       // a page child other than the last has several outcomes
)

// Problem is one error or warning that validation found in a tree.
type Problem struct { //nolint:errname // primarily an entry of a Report, and an error only through Report.Err
	Severity Severity
	Kind     Kind
	Tree     string
	// Node and DisplayName identify the affected node or page child. They are empty if the problem
	// concerns the whole tree.
	Node        NodeID
	DisplayName string
	Text        string
}

// Error formats the problem as one line. Strings from imported files are quoted, so the line is
// safe to print on a terminal.
func (p Problem) Error() string {
	if p.Node == "" {
		return fmt.Sprintf("journey %q: %s", p.Tree, p.Text)
	}
	return fmt.Sprintf("journey %q, node %q (%q): %s", p.Tree, p.DisplayName, p.Node, p.Text)
}

// Report lists the problems of a tree, errors first and then ordered by node ID.
type Report []Problem

// Err joins the problems of severity Error into one error. It returns nil if there are only
// warnings.
func (r Report) Err() error {
	var errs []error
	for _, p := range r {
		if p.Severity == Error {
			errs = append(errs, p)
		}
	}
	return errors.Join(errs...)
}

// String formats the report with one line per problem.
func (r Report) String() string {
	var b strings.Builder
	for _, p := range r {
		fmt.Fprintf(&b, "%-7s %s\n", p.Severity, p.Error())
	}
	return b.String()
}

// sort orders the problems by severity, node, kind and text, so that reports are deterministic.
func (r Report) sort() {
	slices.SortStableFunc(r, func(a, b Problem) int {
		return cmp.Or(
			cmp.Compare(a.Severity, b.Severity),
			cmp.Compare(a.Node, b.Node),
			cmp.Compare(a.Kind, b.Kind),
			cmp.Compare(a.Text, b.Text),
		)
	})
}
