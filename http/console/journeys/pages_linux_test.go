package journeys_test

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

func readCPUTime(b *testing.B) time.Duration {
	b.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkPages measures the CPU time of pages in a realm with 200 journeys of 10 nodes and a script each, and one
// journey of 150 nodes. The reviews sign the test users in to both versions.
func BenchmarkPages(b *testing.B) {
	p := newScriptedFixture(b)
	p.Realms["/"].DefaultTree = "Password"
	for i := range 200 {
		name := fmt.Sprint("Journey ", i)
		p.store(realm.KindScript, nodeID(name), fmt.Sprintf(`{"name":%q,"language":"JAVASCRIPT","script":[%q]}`, name, strings.Repeat("outcome = 'true';", 100)))
		script := node{name + " script", "ScriptedDecisionNode", `"script":"` + nodeID(name) + `","outcomes":["true"],`, map[string]string{"true": "success"}}
		p.storeJourney(name, true, append(newChain(name, 9), script)...)
	}
	p.storeJourney("Large", true, newChain("", 150)...)
	p.edit("Password", replaceScript("outcome = 'true'; // changed"))
	p.edit("Large", func(j tree.Journey) { j.Tree.Description = "Changed" })
	for _, page := range [][2]string{
		{"list", "/journeys"},
		{"new", "/journeys/new"},
		{"view", "/journeys/view?name=Large"},
		{"editor", "/journeys/view?name=Large&draft=1"},
		{"script node", "/journeys/view?name=Password&draft=1&node=" + nodeID("Risk")},
		{"history", "/journeys/history?name=Large"},
		{"try", "/journeys/try?name=Large"},
		{"delete", "/journeys/delete?name=Large"},
		{"review of a script", "/journeys/publish?name=Password&draft=1"},
		{"review of 150 nodes", "/journeys/publish?name=Large&draft=1"},
	} {
		b.Run(page[0], func(b *testing.B) {
			p.admin.Get(page[1]).Expect(http.StatusOK)
			start := readCPUTime(b)
			for b.Loop() {
				p.admin.Get(page[1])
			}
			b.ReportMetric((readCPUTime(b)-start).Seconds()*1000/float64(b.N), "cpu-ms/op")
		})
	}
}
