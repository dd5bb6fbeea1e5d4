package migration

import (
	"fmt"
	"strings"
)

// Lines returns the report as text, with the blockers last. Unless isComplete is set, long lists of names are
// shortened. The lines contain the export's text as it is.
func (r Report) Lines(isComplete bool) (lines []string) {
	add := func(label string, g Group) {
		names := g.Summary()
		if isComplete {
			names = strings.Join(g.Names, ", ")
		}
		line := fmt.Sprintf("  %-9s  %s: %s", label, g.Kind, names)
		indent := strings.Repeat(" ", len("  unchanged  "))
		switch {
		case g.Text == "":
			lines = append(lines, line)
		case g.Status == Unused:
			lines = append(lines, line+" ("+g.Text+")")
		default:
			lines = append(lines, line, indent+g.Text)
		}
		if g.Next != "" {
			lines = append(lines, indent+"next: "+g.Next)
		}
	}
	for _, s := range r.Sections {
		lines = append(lines, s.Title())
		for _, g := range s.Groups(Added, Changed, Unchanged, Unused, Manual) {
			add(string(g.Status), g)
		}
		for _, g := range s.Warnings() {
			add("warning", g)
		}
		if s.Login != nil {
			add(string(s.Login.Result), Group{Kind: "default login", Names: []string{s.Login.Journey}, Text: s.Login.Reason})
		}
		lines = append(lines, "")
	}
	for _, s := range r.Sections {
		if blockers := s.Groups(Blocked); len(blockers) > 0 {
			lines = append(lines, s.Title()+": blockers")
			for _, g := range blockers {
				add(string(Blocked), g)
			}
			lines = append(lines, "")
		}
	}
	if len(r.Placeholders) > 0 {
		lines = append(lines, "Placeholders without a value: "+strings.Join(r.Placeholders, ", "))
	}
	return append(lines, r.Summary())
}

// Summary counts the items in one sentence.
func (r Report) Summary() string {
	text := fmt.Sprintf("%d added, %d changed, %d unchanged, %d unused, %d manual, %d blocked.",
		r.Count(Added), r.Count(Changed), r.Count(Unchanged), r.Count(Unused), r.Count(Manual), r.Count(Blocked))
	if r.DryRun {
		return "Dry run, so nothing was stored: " + text
	}
	return text
}
