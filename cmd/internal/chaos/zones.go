package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"sojourn/http/wire"
)

// LeaderZone selects all members in the leader's availability zone.
const LeaderZone Target = "zone"

const (
	// minZones is the number of zones that a cluster needs to survive the loss of one.
	minZones = 3
	// maxZoneLoginGap is the longest time without a successful login that the test allows when an
	// availability zone fails. It does not apply to logouts, which must wait for the read leases of
	// the failed members to expire.
	maxZoneLoginGap = time.Second
	// zoneDowntime is how long the test keeps an availability zone down. It is long enough for the
	// remaining members to declare the zone's members dead and to replace the login replicas that
	// those held.
	zoneDowntime = 12 * time.Second
	// formSubmitTime is how long the test waits between zone failures, so that slow simulated users
	// can submit the login forms they loaded during the last outage. Such a form pins its login to
	// replicas in only two zones, so the login might not survive the next zone failure.
	formSubmitTime = 15 * time.Second
)

// zoneTemplates returns the scenarios in which the leader's whole availability zone fails and later
// recovers.
func (p Plan) zoneTemplates() []scenarioTemplate {
	template := func(name, description string, fault Action, repair Step) scenarioTemplate {
		repair.Hold = time.Second
		if p.Duration >= 2*max(p.FaultInterval, zoneDowntime) { // There is a next round.
			repair.Hold = formSubmitTime
		}
		s := Scenario{
			Name: name, Members: p.Members, Zones: cmp.Or(p.Zones, minZones), RoundInterval: p.FaultInterval, MaxStall: faultMaxStall,
			Steps: []Step{{Action: fault, Target: LeaderZone, Hold: zoneDowntime, MaxLoginGap: maxZoneLoginGap}, repair},
		}
		if p.OtherRelease { // Older releases ignore zones, but five replicas tolerate a zone of two.
			s.Replicas = 5
		}
		return scenarioTemplate{Scenario: s, description: description, minMembers: minZones}
	}
	return []scenarioTemplate{
		template("zone-kill", "kill -9 all members in the leader's zone, then restart them", Kill, Step{Action: Restart, Target: SameMembers}),
		template("zone-cut", "partition the leader's zone from the other zones (root)", Isolate, Step{Action: Heal}),
	}
}

// losesZone reports whether a step of the scenario acts on a whole zone.
func (s Scenario) losesZone() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Target == LeaderZone })
}

// checkZoneLossTolerable returns an error if scenario s takes down an availability zone whose loss
// the cluster could not survive. That is the case with too few zones, or if the release may
// lack zones and one zone could hold half of the voters.
func (p Plan) checkZoneLossTolerable(s Scenario) error {
	if !s.losesZone() {
		return nil
	}
	largestZone := (s.Members + s.Zones - 1) / s.Zones
	switch {
	case s.Zones < minZones:
		return fmt.Errorf("chaos: %q requires %d zones", s.Name, minZones)
	case p.OtherRelease && 2*largestZone >= min(s.Members, maxVoters):
		return fmt.Errorf("chaos: %q cannot lose %d of %d members on a release without zones", s.Name, largestZone, s.Members)
	}
	return nil
}

// checkZoneBalance returns an error unless the cluster could survive the loss of any availability
// zone. No live member may still have to restore replicas of logins in progress, and every zone
// must have fewer than half of the voters.
func checkZoneBalance(members []wire.ClusterMember) error {
	voters, votersInZone := 0, map[string]int{}
	for _, m := range members {
		if m.State == wire.MemberAlive && (m.Outstanding == nil || *m.Outstanding > 0) {
			return fmt.Errorf("%s has logins to repair", m.Name)
		}
		if m.Voter {
			voters++
			votersInZone[m.Zone]++
		}
	}
	for zone, n := range votersInZone {
		if zone != "" && 2*n >= voters {
			return fmt.Errorf("zone %s has %d of %d voters", zone, n, voters)
		}
	}
	return nil
}
