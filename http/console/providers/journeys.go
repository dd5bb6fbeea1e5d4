package providers

import (
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// builtInJourneys is the name of the built-in file with the journeys for identity providers.
const builtInJourneys = "providers"

func addJourneysCommand(r *ui.Request) string { return r.Command("journeys", "add", builtInJourneys) }

// addJourneys returns a route handler that adds the built-in journeys for identity providers, unless
// the realm has journeys with their names.
func addJourneys(load journeys.LoadBuiltIn) func(*ui.Request) error {
	return func(r *ui.Request) error {
		export, err := load(builtInJourneys)
		if err != nil {
			return err
		}
		additions, err := journeys.AddMissing(r.Context(), r.Client, r.RealmPath(), export.Journeys)
		if err != nil {
			return err
		}
		var added []string
		for _, journey := range additions {
			if !journey.Existed {
				added = append(added, journey.Name)
			}
		}
		notice := ui.Notice{Text: "The realm already has journeys with the names of the built-in ones, so nothing was changed."}
		if len(added) > 0 {
			notice = ui.Notice{Text: "Added " + ui.Count(len(added), "journey") + ": " + ui.List(added) + ".", Command: addJourneysCommand(r)}
		}
		return r.Redirect(r.URL("/providers"), notice)
	}
}
