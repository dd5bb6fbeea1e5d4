package fleet

import (
	"slices"
	"strconv"
)

// zoneOf returns the name of the zone of member i, or "" if the cluster has no zones.
func (f *Fleet) zoneOf(i int) string {
	if f.cfg.Zones == 0 {
		return ""
	}
	return "zone-" + strconv.Itoa(i%f.cfg.Zones)
}

// zoneArgs returns the command-line arguments that set the zone of member i.
func (f *Fleet) zoneArgs(i int) []string {
	if zone := f.zoneOf(i); zone != "" && !f.cfg.HideZones {
		return []string{"--set", "cluster.zone=" + zone}
	}
	return nil
}

// MembersInZoneOf returns the indexes of all members in the zone of member i, including i.
func (f *Fleet) MembersInZoneOf(i int) []int {
	return slices.DeleteFunc(f.AllMembers(), func(k int) bool { return f.zoneOf(k) != f.zoneOf(i) })
}
