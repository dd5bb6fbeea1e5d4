package doctor

import (
	"fmt"
	"strings"
)

// CheckBuiltInJourneys warns if built-in journeys or email templates are stored in an earlier
// version; the slice outdated holds their names. If the configuration comes from files, realmsDir
// is their directory, which the advice then names. A non-nil err means that the versions could not
// be compared.
func CheckBuiltInJourneys(outdated []string, realmsDir string, err error) Finding {
	const check, maxListed = "journeys", 3
	if err != nil {
		return newFinding(check, "built-in journeys were not checked: %v", err).withRemedy(Warning, `run "sojourn journeys update" to check them`)
	}
	if len(outdated) == 0 {
		return newFinding(check, "no unedited built-in journey is outdated")
	}
	names := strings.Join(outdated[:min(len(outdated), maxListed)], ", ")
	if len(outdated) > maxListed {
		names += fmt.Sprintf(" and %d more", len(outdated)-maxListed)
	}
	remedy := `review them with "sojourn journeys update", and apply the updates with --yes`
	if realmsDir != "" {
		remedy = `list them with "sojourn journeys update", and replace their files in ` + realmsDir
	}
	return newFinding(check, "outdated built-in journeys or email templates: %s", names).withRemedy(Warning, remedy)
}

// CheckRealmFiles reports the errors in a realms directory, of which the server ignores the invalid parts.
func CheckRealmFiles(dir string, err error) Finding {
	const check = "realm files"
	if err == nil {
		return newFinding(check, "%s is valid", dir)
	}
	first, _, _ := strings.Cut(err.Error(), "\n")
	return newFinding(check, "%s is not applied completely: %s", dir, first).withRemedy(Failure, `fix the errors that "sojourn config check" lists`)
}
