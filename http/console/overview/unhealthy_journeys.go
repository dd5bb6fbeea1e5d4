package overview

import (
	"fmt"

	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// maxUnhealthyJourneys limits the journeys whose problems the overview describes.
const maxUnhealthyJourneys = 5

// unhealthyJourney is a journey whose logins end in server errors or denials, or a realm's outage.
type unhealthyJourney struct{ logbook.Health }

func listUnhealthyJourneys(figures *logbook.Figures) (journeys []unhealthyJourney) {
	all := figures.Unhealthy()
	for _, h := range all[:min(len(all), maxUnhealthyJourneys)] {
		journeys = append(journeys, unhealthyJourney{Health: h})
	}
	return journeys
}

// IsDown reports whether the journey appears to sign nobody in.
func (j unhealthyJourney) IsDown() bool { return j.IsFailing() || j.DeniesEveryone() }

// hasErrorVerdict reports whether the journey is listed for its server errors, and not for its denials.
func (j unhealthyJourney) hasErrorVerdict() bool {
	return j.IsFailing() || j.HasFrequentErrors() && !j.DeniesEveryone()
}

// Latest returns the latest of the incidents that Summary describes.
func (j unhealthyJourney) Latest() logbook.Incident {
	if j.hasErrorVerdict() {
		return j.LatestErrors[0]
	}
	return j.LatestDenials[0]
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
	switch {
	case j.IsFailing():
		return "Logins " + subject + " fail with a server error."
	case j.DeniesEveryone():
		return "Logins " + subject + " fail for every user, even with the right credentials."
	case j.hasErrorVerdict():
		return fmt.Sprintf("%s of %s logins %s had a server error in the last %d minutes.", ui.Number(j.Errors), ui.Number(j.Errors+j.Succeeded), subject, logbook.HealthMinutes)
	}
	return "The latest logins " + subject + " failed, although no password or code was wrong."
}
