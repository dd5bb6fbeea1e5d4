package overview

import (
	"fmt"

	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// maxUnhealthyJourneys limits the journeys whose server errors the overview describes.
const maxUnhealthyJourneys = 5

// unhealthyJourney is a journey whose logins end in server errors, or a realm's outage.
type unhealthyJourney struct{ logbook.Health }

func listUnhealthyJourneys(figures *logbook.Figures) (journeys []unhealthyJourney) {
	all := figures.Unhealthy()
	for _, h := range all[:min(len(all), maxUnhealthyJourneys)] {
		journeys = append(journeys, unhealthyJourney{Health: h})
	}
	return journeys
}

// Summary returns a sentence that states how the journey fails.
func (j unhealthyJourney) Summary() string {
	subject := "in the realm " + j.Realm
	switch {
	case j.Journey == "":
	case j.Realm == "/":
		subject = "with the journey " + j.Journey
	default:
		subject = "with the journey " + j.Journey + " " + subject
	}
	if j.IsFailing() {
		return "Logins " + subject + " fail with a server error."
	}
	return fmt.Sprintf("%s of %s logins %s had a server error in the last %d minutes.", ui.Number(j.Errors), ui.Number(j.Errors+j.Succeeded), subject, logbook.HealthMinutes)
}
