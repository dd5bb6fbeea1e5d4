package search

import (
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/applications"
	"sojourn/http/console/settings"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// maxObjects limits the results of each kind.
const maxObjects = 10

// section lists the objects of one kind that match a search.
type section struct {
	Heading string
	Results []ui.Entry
}

// findObjects returns the applications, groups, journeys and settings of the selected realm that match a term and that
// the viewer may open. It also returns a sentence for each kind that could not be searched.
func findObjects(r *ui.Request, term string) (sections []section, problems []string) {
	for _, kind := range []struct {
		heading string
		role    realm.Role
		find    func(*ui.Request, string) ([]ui.Entry, error)
	}{
		{heading: "Applications", role: realm.Administrator, find: func(r *ui.Request, term string) ([]ui.Entry, error) { return applications.Find(r, term, maxObjects+1) }},
		{heading: "Groups", role: realm.Reader, find: findGroups},
		{heading: "Journeys", role: realm.Administrator, find: findJourneys},
		{heading: "Settings", role: realm.Administrator, find: func(r *ui.Request, term string) ([]ui.Entry, error) { return settings.Find(r, term), nil }},
	} {
		if !r.Has(kind.role) {
			continue
		}
		switch results, err := kind.find(r, term); {
		case err != nil:
			problems = append(problems, kind.heading+" could not be searched. "+r.Explain(err).Message)
		case len(results) > maxObjects:
			sections = append(sections, section{Heading: kind.heading + " (the first " + ui.Number(maxObjects) + ")", Results: results[:maxObjects]})
		case len(results) > 0:
			sections = append(sections, section{Heading: kind.heading, Results: results})
		}
	}
	return sections, problems
}

// hasTitle reports whether a result has exactly the given title, ignoring case.
func hasTitle(sections []section, title string) bool {
	return slices.ContainsFunc(sections, func(s section) bool {
		return slices.ContainsFunc(s.Results, func(e ui.Entry) bool { return strings.EqualFold(e.Title, title) })
	})
}

func findGroups(r *ui.Request, term string) (results []ui.Entry, err error) {
	groups, _, err := r.Client.GroupsPage(r.Context(), r.RealmPath(), term, "", maxObjects+1)
	if client.IsStatus(err, http.StatusConflict) { // the groups are in an LDAP directory
		return nil, nil
	}
	for _, group := range groups {
		results = append(results, ui.Entry{Title: group.Name, Summary: group.Description, URL: r.URL("/groups/show", "name", group.Name)})
	}
	return results, err
}

func findJourneys(r *ui.Request, term string) (results []ui.Entry, err error) {
	index, err := r.Client.JourneyIndex(r.Context(), r.RealmPath(), client.JourneyIndexQuery{})
	for _, journey := range index.Journeys {
		if !journey.Provided && strings.Contains(strings.ToLower(journey.Name), strings.ToLower(term)) {
			results = append(results, ui.Entry{Title: journey.Name, Summary: journey.Description, URL: r.URL("/journeys/view", "name", journey.Name)})
		}
	}
	return results, err
}
