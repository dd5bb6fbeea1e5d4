package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// earlierReleaseMarker marks, on a line by itself, a section that starts with the test cluster of cluster.md
// running the previous release.
const earlierReleaseMarker = "\n<!-- with the release before -->\n"

// splitSection separates the blocks between marker and the end of its section from the page's other blocks.
func splitSection(page, marker string, all []block) (rest, section []block) {
	before, after, found := strings.Cut(page, marker)
	if !found {
		return all, nil
	}
	after, _, _ = strings.Cut(after, "\n## ")
	first := strings.Count(before, "\n")
	last := first + strings.Count(marker+after, "\n")
	for _, b := range all {
		if first < b.line && b.line <= last {
			section = append(section, b)
		} else {
			rest = append(rest, b)
		}
	}
	return rest, section
}

// atTheReleaseBefore holds the commands that the upgrade section assumes the reader has already run. Members of
// the previous release use protocol 9.
const atTheReleaseBefore = `export SOJOURN_SECRET_FILE=secret SOJOURN_SERVER=http://127.0.0.1:8081/am
until [ "$(./sojourn members --json | grep -c '"protocol": 9')" = 3 ]; do sleep 0.2; done
echo Correct-Horse-7 | ./sojourn users add alice --password-stdin
./sojourn journeys import cmd/internal/e2e/testdata/steps.json
until TOKEN=$(curl -s -X POST -H 'X-OpenAM-Username: alice' -H 'X-OpenAM-Password: Correct-Horse-7' \
  'http://127.0.0.1:8081/am/json/authenticate?authIndexType=service&authIndexValue=Steps' | grep -o '"tokenId":"[^"]*'); do sleep 0.2; done
TOKEN=${TOKEN##*\"}
`

// runUpgradeSection runs a section that upgrades a cluster from the previous release. Logins that submitted a username
// before the upgrade must accept the password after it, at another member.
func runUpgradeSection(t *testing.T, start block, section []block) {
	t.Helper()
	old, err := buildPrevious()
	if errors.Is(err, errNoHistory) {
		testenv.Missing(t, "git and the repository's history")
	}
	must(t, err)
	r := newManualShell(t)
	r.typeText(t, fmt.Sprintf("NEXT=$PROGRAM PROGRAM='%s'\n", old))
	r.do(t, start)
	r.do(t, block{commands: atTheReleaseBefore})
	r.typeText(t, "PROGRAM=$NEXT\n")

	members := make([]*client.Client, 3)
	waiting := make([]*wire.Step, len(members))
	for i := range members {
		members[i], err = client.New(client.Config{Base: fmt.Sprintf("http://%s:%d/am", r.address, 8081+i)})
		must(t, err)
		t.Cleanup(members[i].Close)
		eventually(t, readyLimit, "the journey is known", func() bool {
			_, err := members[i].Start(t.Context(), client.Journey{Tree: "Steps"})
			return err == nil
		})
		waiting[i] = startWithUsername(t, members[i], "Steps", "alice")
	}
	for _, b := range section {
		r.do(t, b)
	}
	for i, step := range waiting {
		step.Callbacks[0].Input[0].Value = "Correct-Horse-7"
		reply, err := members[(i+1)%len(members)].Next(t.Context(), "/", *step)
		if err != nil || reply.Success == nil {
			t.Errorf("the login that was in progress at m%d: %+v, %v; want success", i+1, reply, err)
		}
	}
}
