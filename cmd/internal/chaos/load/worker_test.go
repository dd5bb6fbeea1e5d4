package load

import "testing"

func TestTeamNeverWaitsForOneMember(t *testing.T) {
	l, err := New(Config{BaseURLs: []string{"http://127.0.0.1:1/am", "http://127.0.0.1:2/am", "http://127.0.0.1:3/am"}})
	if err != nil {
		t.Fatal(err)
	}
	all := &team{}
	for range 4 {
		w := l.newWorker(2, nil) // member 0 is next
		w.team = all
		all.workers = append(all.workers, w)
	}
	waiting := 0
	for _, w := range all.workers {
		if w.nextMember() == 0 {
			waiting++
		}
	}
	if waiting != 2 {
		t.Errorf("%d of 4 workers chose one member, want 2", waiting)
	}
}
