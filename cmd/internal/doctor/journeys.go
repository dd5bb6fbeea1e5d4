package doctor

import (
	"fmt"
	"strings"
)

// CheckBuiltInJourneys reports the built-in journeys and email templates that are stored in an
// earlier version. realmsDir is the setting of that name, and err is why they could not be compared.
func CheckBuiltInJourneys(outdated []string, realmsDir string, err error) Finding {
	const check, named = "journeys", 3
	if err != nil {
		return well(check, "built-in journeys were not checked: %v", err).but(Warning, `run "sojourn journeys update" to check them`)
	}
	if len(outdated) == 0 {
		return well(check, "no unedited built-in journey is outdated")
	}
	names := strings.Join(outdated[:min(len(outdated), named)], ", ")
	if len(outdated) > named {
		names += fmt.Sprintf(" and %d more", len(outdated)-named)
	}
	remedy := `review them with "sojourn journeys update", and apply the updates with --yes`
	if realmsDir != "" {
		remedy = `list them with "sojourn journeys update", and replace their files in ` + realmsDir
	}
	return well(check, "outdated built-in journeys or email templates: %s", names).but(Warning, remedy)
}
