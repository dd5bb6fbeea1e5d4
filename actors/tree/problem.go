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

// Judged is a journey of an import and what is wrong with it.
type Judged struct {
	Journey

	Report Report
}

// JudgeImport judges the journeys of an import as they would run in a realm that has the
// set already, in their order. One that calls an inner tree of the same import that
// has errors is at fault as well, unless the realm has such a tree.
func JudgeImport(s *Set, e Export, types Types) []Judged {
	with, bad := s.With(e), map[string]bool{}
	all := make([]Judged, len(e.Journeys))
	for i, j := range e.Journeys {
		all[i] = Judged{j, slices.Concat(Judge(with, j.Tree.Name, types), templates(j), providers(j))}
		bad[j.Tree.Name] = all[i].Report.Err() != nil
	}
	for changed := true; changed; {
		changed = false
		for i, j := range all {
			if bad[j.Tree.Name] {
				continue
			}
			for id, vertex := range j.Tree.Nodes {
				inner := InnerTree(j.Nodes[id])
				if _, there := s.Trees[inner]; there || !bad[inner] {
					continue
				}
				all[i].Report = append(all[i].Report, Problem{
					Severity: Error, Kind: KindMissingInner, Tree: j.Tree.Name, Node: id, DisplayName: vertex.DisplayName,
					Text: "the inner journey \"" + inner + "\" has errors, and the realm has no working version of it",
				})
				bad[j.Tree.Name], changed = true, true
			}
			all[i].Report.sort()
		}
	}
	return all
}

// templates finds email templates that no mail can be made of.
func templates(j Journey) (found Report) {
	for _, name := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
		err := mail.CheckTemplateName(name)
		var t mail.Template
		if err == nil {
			t, err = mail.DecodeTemplate(j.EmailTemplates[name])
		}
		if err == nil && t.HasUnresolvedSender() {
			found = append(found, Problem{
				Severity: Warning, Kind: KindPlaceholder, Tree: j.Tree.Name, Text: fmt.Sprintf("email template %.80q: the sender %.80q needs a value on the server: set it in scripts.values", name, t.From),
			})
		}
		if err == nil && !t.Enabled {
			found = append(found, Problem{
				Severity: Warning, Kind: KindEmailTemplate, Tree: j.Tree.Name, Text: fmt.Sprintf("email template %.80q is disabled: no email will be sent", name),
			})
		}
		if err != nil {
			found = append(found, Problem{
				Severity: Error, Kind: KindEmailTemplate, Tree: j.Tree.Name, Text: fmt.Sprintf("email template %.80q: %v", name, err),
			})
		}
	}
	return found
}

// Good are the journeys without errors.
func Good(all []Judged) []Journey {
	var good []Journey
	for _, j := range all {
		if !slices.ContainsFunc(j.Report, func(p Problem) bool { return p.Severity == Error }) {
			good = append(good, j.Journey)
		}
	}
	return good
}

// Severity is how bad a problem is.
type Severity int

// With an Error the tree cannot start, or every journey that comes to the place
// fails there. A Warning may be meant, and AM runs trees that have it.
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

// Kind tells problems apart for programs.
type Kind string

// Kinds of problems.
const (
	KindNoTree             Kind = "no-tree"             // the set has no tree of this name
	KindName               Kind = "name"                // the tree's name is not allowed
	KindTooLarge           Kind = "too-large"           // more nodes than MaxNodes
	KindNoEntry            Kind = "no-entry"            // entry node not named, or not in the tree
	KindNodeID             Kind = "node-id"             // a node id that is not a UUID
	KindStaticID           Kind = "static-id"           // a node with the id of Success, Failure or the start marker
	KindUnknownType        Kind = "unknown-type"        // a node type that the server does not have
	KindMissingConfig      Kind = "missing-config"      // a node without configuration, which AM takes: warning; or with that of another type
	KindConfig             Kind = "config"              // attributes that cannot be used
	KindPlaceholder        Kind = "placeholder"         // an attribute whose value is set where the tree runs; warning
	KindUnknownAttribute   Kind = "unknown-attribute"   // an attribute that the type does not have; warning
	KindDangling           Kind = "dangling-connection" // a connection to a node that is not in the tree; warning, for AM takes it
	KindUnconnectedOutcome Kind = "unconnected-outcome" // an outcome that leads nowhere; warning, for a tenth of real journeys have some
	KindUnknownOutcome     Kind = "unknown-outcome"     // a connection for an outcome that the node does not have; warning
	KindUnreachable        Kind = "unreachable-node"    // no path from the entry leads here; warning
	KindNoSuccess          Kind = "no-success"          // no path leads to Success; warning
	KindMissingInner       Kind = "missing-inner-tree"  // an inner tree that is not in the set, or not named
	KindDisabledInner      Kind = "disabled-inner-tree" // an inner tree that is disabled
	KindRecursion          Kind = "recursion"           // the tree calls itself through inner trees; warning
	KindEmptyPage          Kind = "empty-page"          // a page without children; warning, for AM takes it
	KindNested             Kind = "nested"              // a page or an inner tree in a page
	KindEmailTemplate      Kind = "email-template"      // a template that no mail can be made of
	KindProvider           Kind = "identity-provider"   // an identity provider that cannot be asked; warning
	KindPageOutcomes       Kind = "page-outcomes"       // a child with several outcomes that is not the last
)

// Problem is one thing that is wrong with a tree.
type Problem struct { //nolint:errname // a line of a report first, an error when joined
	Severity Severity
	Kind     Kind
	Tree     string
	// Node and DisplayName are the node's, or the page child's; empty when the
	// problem is the tree's.
	Node        NodeID
	DisplayName string
	Text        string
}

// Error is the problem on one line. Texts of foreign files are quoted in it, so
// that it is safe for a terminal.
func (p Problem) Error() string {
	if p.Node == "" {
		return fmt.Sprintf("journey %q: %s", p.Tree, p.Text)
	}
	return fmt.Sprintf("journey %q, node %q (%q): %s", p.Tree, p.DisplayName, p.Node, p.Text)
}

// Report is what was found: errors first, then by node.
type Report []Problem

// Err joins the problems that are errors, as Problem values; nil without any.
func (r Report) Err() error {
	var errs []error
	for _, p := range r {
		if p.Severity == Error {
			errs = append(errs, p)
		}
	}
	return errors.Join(errs...)
}

// String has one line for each problem, and none for an empty report.
func (r Report) String() string {
	var b strings.Builder
	for _, p := range r {
		fmt.Fprintf(&b, "%-7s %s\n", p.Severity, p.Error())
	}
	return b.String()
}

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
