package journeys

import (
	"strconv"

	"sojourn/http/changelog"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// historyView is the data of the page that lists a journey's versions.
type historyView struct {
	*view

	Versions []changelog.JourneyVersion
	// Counts has the logins of each version, unless CountsUnavailable gives the reason why it does not.
	Counts            logbook.Traffic
	CountsUnavailable string
	// From and To select the versions to compare, and Difference is the result.
	From, To   ui.Field
	Difference changelog.JourneyDifference
	// Unavailable is the reason why there is no Difference.
	Unavailable string
	Commands    []string
}

// showHistory lists a journey's versions, and compares those in the parameters "from" and "to". By default
// it shows the latest change.
func (s screen) showHistory(r *ui.Request) error {
	v, err := loadSummary(r)
	if err == nil {
		err = s.loadPendingDraft(v, v.Name)
	}
	if err != nil {
		return err
	}
	v.addNavigation(historyPath)
	page := historyView{view: v}
	if page.Versions, err = r.Client.JourneyVersions(r.Context(), r.RealmPath(), v.Name); err != nil {
		return err
	}
	if page.Counts, err = r.Client.JourneyTraffic(r.Context(), logbook.TrafficQuery{Realm: r.RealmPath(), Journey: v.Name}); err != nil {
		page.CountsUnavailable = r.Explain(err).Message
	}
	from, to := parseVersion(r, "from"), parseVersion(r, "to")
	page.Commands = []string{r.Command("journeys", "history", v.Name)}
	if len(page.Versions) == 1 && page.Versions[0].Number == 1 && from == 0 && to == 0 { // there is nothing to compare
		return page.render()
	}
	if page.Difference, err = r.Client.CompareJourneyVersions(r.Context(), r.RealmPath(), v.Name, from, to); err != nil {
		page.Unavailable = r.Explain(err).Message
	} else if from, to = page.Difference.From, page.Difference.To; from > 0 {
		page.Commands = append(page.Commands, r.Command("journeys", "diff", v.Name, "--from", strconv.Itoa(from), "--to", strconv.Itoa(to)))
	}
	page.From, page.To = versionField("from", "From version", from, page.Versions), versionField("to", "To version", to, page.Versions)
	return page.render()
}

func (h historyView) render() error {
	return h.request.Render(ui.Page{Title: h.Name + " – Journeys", Template: "journey-history", Data: h, Width: ui.Full})
}

// parseVersion returns the version number in a query parameter, or zero if it has none.
func parseVersion(r *ui.Request, parameter string) int {
	number, _ := strconv.Atoi(r.Query(parameter)) // the API rejects a number that is out of range
	return number
}

func versionField(name, label string, selected int, versions []changelog.JourneyVersion) ui.Field {
	field := ui.Field{Type: ui.Select, Name: name, Label: label, Value: strconv.Itoa(selected)}
	for _, v := range versions {
		field.Options = append(field.Options, ui.Option{Value: strconv.Itoa(v.Number)})
	}
	return field
}
