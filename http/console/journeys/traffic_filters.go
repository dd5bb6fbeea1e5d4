package journeys

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// period is a value of the parameter "period". Its name is also a value of the flag --since.
type period struct {
	name, label string
	length      time.Duration
}

const defaultPeriod = 2 // an index into periods()

func periods() []period {
	const day = 24 * time.Hour
	return []period{{"1h", "1 hour", time.Hour}, {"1d", "24 hours", day}, {"7d", "7 days", 7 * day}, {"30d", "30 days", 30 * day}}
}

// selectedPeriod returns the requested period and its start, which is a full hour like those of the counts.
func selectedPeriod(r *ui.Request) (period, time.Time) {
	selected := periods()[defaultPeriod]
	for _, p := range periods() {
		if p.name == r.Query("period") {
			selected = p
		}
	}
	return selected, r.Now().Add(-selected.length).Truncate(time.Hour)
}

// selectedSegment returns the version and the application to which the request restricts the counts.
func selectedSegment(r *ui.Request) logbook.Segment {
	return logbook.Segment{Version: max(0, parseVersion(r, "version")), Application: r.Query("application")}
}

// menu is a filter of the counts. Label describes its current choice.
type menu struct {
	ID, Label string
	Links     []ui.Link
}

// maxMenuChoices limits the versions and the applications that the filters offer.
const maxMenuChoices = 50

// newMenu returns the menu that sets a query parameter to one of values, or removes it.
func newMenu(r *ui.Request, parameter, selected, labelOfAll, labelPrefix string, values []string) menu {
	m := menu{ID: parameter + "-filter", Label: labelOfAll, Links: []ui.Link{{Text: labelOfAll, URL: r.URLWith(parameter, ""), Current: selected == ""}}}
	for _, value := range values[:min(len(values), maxMenuChoices)] {
		m.Links = append(m.Links, ui.Link{Text: labelPrefix + value, URL: r.URLWith(parameter, value), Current: value == selected})
	}
	if selected != "" {
		m.Label = labelPrefix + selected
	}
	return m
}

// addFilters sets the links that change the filters, and the command that applies the same ones. The menus
// offer the versions that have logins, newest first, and the applications with the most logins.
func (t *traffic) addFilters(r *ui.Request, selected period) {
	for _, p := range periods() {
		t.Periods = append(t.Periods, ui.Link{Text: p.label, URL: r.URLWith("period", p.name), Current: p == selected})
	}
	flags, version := []string{"--since", selected.name}, ""
	if t.Filter.Version != 0 {
		version = strconv.Itoa(t.Filter.Version)
		flags = append(flags, "--version", version)
	}
	if t.Filter.Application != "" {
		flags = append(flags, "--application", t.Filter.Application)
	}
	t.Command = r.CommandOn("journeys counts", []string{t.Journey}, flags...)

	var versions []string
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(t.Versions))) {
		if number != 0 {
			versions = append(versions, strconv.Itoa(number))
		}
	}
	applications := slices.SortedFunc(maps.Keys(t.Applications), func(a, b string) int {
		return cmp.Or(cmp.Compare(t.Applications[b].Started, t.Applications[a].Started), cmp.Compare(a, b))
	})
	applications = slices.DeleteFunc(applications, func(name string) bool { return name == "" || name == logbook.OtherApplications })
	t.VersionMenu = newMenu(r, "version", version, "All versions", "Version ", versions)
	t.ApplicationMenu = newMenu(r, "application", t.Filter.Application, "All applications", "", applications)
}
