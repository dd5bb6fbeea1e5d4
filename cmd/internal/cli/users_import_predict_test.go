package cli

import (
	"encoding/json"
	"testing"

	"sojourn/http/manage/userimport"
	"sojourn/internal/testenv"
)

func TestDryRunPredictsEmailConflicts(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	testenv.SkipInRaceRun(t, "the member is another process")
	t.Parallel()
	o := startTestServer(t)
	importTable := func(rows string, flags ...string) (counts [4]int) {
		_, stdout, stderr := o.runAs("", "login,email\n"+rows, append([]string{"users", "import", "-", "--json", "--realm", "/staff"}, flags...)...)
		var result userimport.Result
		if err := json.Unmarshal([]byte(stdout), &result); err != nil {
			t.Fatalf("%v: %s", err, stderr)
		}
		return [4]int{result.Added, result.Replaced, result.Existing, result.Failed}
	}
	check := func(rows string, want [4]int, flags ...string) {
		t.Helper()
		predicted := importTable(rows, append(flags, "--dry-run")...)
		if actual := importTable(rows, flags...); predicted != want || actual != want {
			t.Errorf("%q: predicted %v, actual %v, want %v", rows, predicted, actual, want)
		}
	}
	o.mustRun("", "", "realms", "add", "/staff")
	check("ann,ann@example.com\nbob@example.com,robert@example.com\n", [4]int{2, 0, 0, 0})
	check("c,ANN@example.com\nd,bob@example.com\nrobert@example.com,e@example.com\nf,f@example.com\ng,f@example.com\nann,robert@example.com\n", [4]int{1, 0, 1, 4})
	check("ann,ann@example.com\nbob@example.com,ann@example.com\n", [4]int{0, 1, 0, 1}, "--overwrite")
	o.mustRun("", "", "realms", "set", "/staff", "sojourn", "account.uniqueEmail=false")
	check("c,ann@example.com\n", [4]int{1, 0, 0, 0})
}
