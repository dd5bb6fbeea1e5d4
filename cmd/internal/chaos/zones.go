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
	// maxZoneLoginGap is how long logins may pause when a zone is lost. Logouts pause longer,
	// because they wait for the read leases of the lost members to expire.
	maxZoneLoginGap = time.Second
	// zoneDowntime is long enough for the other members to declare a zone dead and to replace its
	// replicas.
	zoneDowntime = 12 * time.Second
	// formSubmitTime is how long the idle users of the load may take to submit a login form. A form
	// that was loaded during an outage names replicas in only two zones, and cannot be rebalanced.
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
		if p.MixedReleases { // Older releases ignore zones, but five replicas tolerate a zone of two.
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
// the cluster could not survive. That is the case with too few zones, or if releases are mixed and
// one zone could hold half of the voters.
func (p Plan) checkZoneLossTolerable(s Scenario) error {
	if !s.losesZone() {
		return nil
	}
	largestZone := (s.Members + s.Zones - 1) / s.Zones
	switch {
	case s.Zones < minZones:
		return fmt.Errorf("chaos: %q requires %d zones", s.Name, minZones)
	case p.MixedReleases && 2*largestZone >= min(s.Members, maxVoters):
		return fmt.Errorf("chaos: %q cannot lose %d of %d members while some run a release without zones", s.Name, largestZone, s.Members)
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
