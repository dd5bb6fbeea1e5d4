package admin

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
)

// getJourneyIndex responds with the realm's scripts and journeys, including those that it does not store.
func (c Config) getJourneyIndex(r *api.Request) error {
	x, err := readHistory(c, r, func(h *journeyhistory.History) (changelog.JourneyIndex, error) { return h.Summarize(), nil })
	if err != nil {
		return err
	}
	stored := make([]string, len(x.Journeys))
	for i, j := range x.Journeys {
		stored[i] = j.Name
	}
	derived, err := c.SignIn.Derived(r.Settings.SignIn).List(r.Context(), c.documents, r.Realm, stored)
	if err != nil {
		return err
	}
	for _, j := range derived {
		x.Journeys = append(x.Journeys, changelog.JourneySummary{Name: j.Name, Description: j.Description, Enabled: true, Chain: j.IsChain, Provided: !j.IsChain})
	}
	wanted := strings.Split(r.Query.Get("nodes"), ",")
	slices.Sort(wanted)
	for i, journey := range x.Journeys {
		x.Journeys[i].Nodes = slices.DeleteFunc(slices.Clone(journey.Nodes), func(id string) bool {
			_, isWanted := slices.BinarySearch(wanted, id)
			return !isWanted && wanted[0] != "*"
		})
	}
	if r.Query.Get("applications") == "true" {
		clients, err := c.Clients.AllClients(r.Context(), r.Realm)
		if err != nil {
			return err
		}
		x.Applications = groupByJourney(clients, r.Settings.DefaultTree)
	}
	return api.WriteJSON(r, x)
}

// maxNamedApplications is the number of applications that the index names for one journey.
const maxNamedApplications = 4

func groupByJourney(clients []*realm.Client, defaultJourney string) map[string]changelog.JourneyApplications {
	byJourney := map[string]changelog.JourneyApplications{}
	for _, client := range clients {
		if !realm.HasUsers(client.GrantTypes) {
			continue
		}
		journey := cmp.Or(client.Journey, defaultJourney)
		apps := byJourney[journey]
		apps.Count++
		app := changelog.JourneyApplication{ID: client.ID, Name: clientDisplayName(client)}
		if i, _ := slices.BinarySearchFunc(apps.First, app, compareApplications); i < maxNamedApplications {
			apps.First = slices.Insert(apps.First[:min(len(apps.First), maxNamedApplications-1)], i, app)
		}
		byJourney[journey] = apps
	}
	return byJourney
}

func compareApplications(a, b changelog.JourneyApplication) int {
	return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID))
}
