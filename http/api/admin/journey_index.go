package admin

import (
	"slices"

	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
)

// getJourneyIndex responds with the realm's scripts and journeys, including those that its sign-in methods provide.
func (c Config) getJourneyIndex(r *api.Request) error {
	x, err := readHistory(c, r, func(h *journeyhistory.History) (changelog.JourneyIndex, error) { return h.Summarize(), nil })
	if err != nil {
		return err
	}
	for _, name := range r.Settings.SignIn.ProvidedJourneys(c.SignIn.CanSendEmail()) {
		if !slices.ContainsFunc(x.Journeys, func(stored changelog.JourneySummary) bool { return stored.Name == name }) {
			x.Journeys = append(x.Journeys, changelog.JourneySummary{Name: name, Enabled: true, Provided: true})
		}
	}
	return api.WriteJSON(r, x)
}
