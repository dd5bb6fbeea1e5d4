package journeys

import (
	"strconv"

	"sojourn/http/changelog"
)

// UndoArguments returns the arguments of the command "sojourn" that undoes a change of the named journey,
// and that works while no administrator can sign in. The reader must replace SECRET_FILE.
func UndoArguments(name string, lockout changelog.Lockout) (subcommand string, operands, flags []string) {
	flags = []string{"--secret", "SECRET_FILE"}
	if lockout.UndoVersion == 0 {
		return "journeys delete", []string{name}, flags
	}
	return "journeys rollback", []string{name, strconv.Itoa(lockout.UndoVersion)}, append([]string{"--force"}, flags...)
}
