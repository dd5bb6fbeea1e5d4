// Package migration is the report on an import from another product, for the command line and the console.
package migration

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/http/changelog"
)

// Status says what has become of an object.
type Status string

// The first three statuses are those of imported objects.
const (
	Added     Status = "added"
	Changed   Status = "changed"
	Unchanged Status = "unchanged"
	Unused    Status = "unused"  // stock configuration, or something that nothing imported needs
	Manual    Status = "manual"  // not imported, because Sojourn is configured for it in another way
	Blocked   Status = "blocked" // must be resolved before the switch
)

// Item is one object of an export, or something that the export lacks.
type Item struct {
	// Kind is a noun, such as "client".
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	File   string `json:"file,omitempty"`
	Status Status `json:"status"`
	// Reason says why the object was not imported, and Next what to do about it.
	Reason   string   `json:"reason,omitempty"`
	Next     string   `json:"next,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// Section is the result for one realm, or for the objects that belong to none.
type Section struct {
	// Source is the realm's name in the export, and Target its name here. Both are empty for the global section.
	Source string `json:"source,omitempty"`
	Target string `json:"target,omitempty"`
	Items  []Item `json:"items"`
	// Login is the trial of the default login, as it is after the import.
	Login *changelog.LoginTrial `json:"login,omitempty"`
}

// Report is the result of an import.
type Report struct {
	DryRun   bool      `json:"dryRun"`
	Sections []Section `json:"sections"`
	// Placeholders names those without a value that keep objects from being imported.
	Placeholders []string `json:"missingPlaceholders,omitempty"`
}

// Count returns the number of items that have one of the statuses.
func (r Report) Count(statuses ...Status) (n int) {
	for _, s := range r.Sections {
		for _, item := range s.Items {
			if slices.Contains(statuses, item.Status) {
				n++
			}
		}
	}
	return n
}

// Title names the section.
func (s Section) Title() string {
	switch s.Source {
	case "":
		return "Outside the realms"
	case s.Target:
		return "Realm " + s.Target
	}
	return "Realm " + s.Target + " (from " + s.Source + ")"
}

// Group holds the names of objects about which the report says the same.
type Group struct {
	Kind       string
	Status     Status
	Text, Next string
	Names      []string
}

// maxNames limits the names in a summary.
const maxNames = 5

// IsLong reports whether Summary omits names.
func (g Group) IsLong() bool { return len(g.Names) > maxNames }

// Summary lists the first names.
func (g Group) Summary() string {
	if !g.IsLong() {
		return strings.Join(g.Names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(g.Names[:maxNames], ", "), len(g.Names)-maxNames)
}

// Groups returns the items that have one of the statuses, in the order of the statuses.
func (s Section) Groups(statuses ...Status) []Group {
	var g grouper
	for _, status := range statuses {
		for _, item := range s.Items {
			if item.Status == status {
				g.add(groupKey{kind: item.Kind, status: status, text: item.Reason, next: item.Next}, item.Name)
			}
		}
	}
	return g.groups
}

// Warnings returns the warnings of all items.
func (s Section) Warnings() []Group {
	var g grouper
	for _, item := range s.Items {
		for _, warning := range item.Warnings {
			g.add(groupKey{kind: item.Kind, text: warning}, item.Name)
		}
	}
	return g.groups
}

type groupKey struct {
	kind, text, next string
	status           Status
}

type grouper struct {
	groups    []Group
	positions map[groupKey]int
}

func (g *grouper) add(key groupKey, name string) {
	i, exists := g.positions[key]
	if !exists {
		if g.positions == nil {
			g.positions = map[groupKey]int{}
		}
		i = len(g.groups)
		g.positions[key] = i
		g.groups = append(g.groups, Group{Kind: key.kind, Status: key.status, Text: key.text, Next: key.next})
	}
	g.groups[i].Names = append(g.groups[i].Names, name)
}
