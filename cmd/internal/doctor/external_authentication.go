package doctor

import "strings"

// CheckExternalAuthentication warns about the named journeys, in which only a script or an external service
// authenticates the user and no node declares that. It reports nothing if there are none. A non-nil err means
// that the journeys could not be read.
func CheckExternalAuthentication(undeclared []string, err error) []Finding {
	const (
		check       = "journeys"
		showCommand = `"sojourn journeys export --realm REALM | sojourn journeys check -"`
	)
	switch {
	case err != nil:
		return []Finding{newFinding(check, "journeys that authenticate by script were not checked: %v", err).withRemedy(Warning, "run "+showCommand)}
	case len(undeclared) == 0:
		return nil
	}
	finding := newFinding(check, "logins that only a script or external service has checked cannot change credentials: %s", strings.Join(undeclared, ", "))
	return []Finding{finding.withRemedy(Warning, "if it authenticates the user, add an ExternalAuthenticationNode after it; "+showCommand+" shows the paths")}
}
