package factor

import (
	"math"
	"strconv"
	"strings"
)

// Location is a geographic position in degrees.
type Location struct{ Latitude, Longitude float64 }

func (l Location) isValid() bool { return math.Abs(l.Latitude) <= 90 && math.Abs(l.Longitude) <= 180 }

// ParseLocation parses a latitude and longitude such as "52.52,13.405".
func ParseLocation(s string) (location Location, ok bool) {
	lat, lon, _ := strings.Cut(s, ",")
	var latErr, lonErr error
	location.Latitude, latErr = strconv.ParseFloat(strings.TrimSpace(lat), 64)
	location.Longitude, lonErr = strconv.ParseFloat(strings.TrimSpace(lon), 64)
	return location, latErr == nil && lonErr == nil && location.isValid()
}

// Location returns the position that the device reported, and false if it reported no valid
// position.
func (p Profile) Location() (Location, bool) {
	fields, _ := p[ProfileLocation].(map[string]any)
	latitude, hasLat := fields["latitude"].(float64)
	longitude, hasLon := fields["longitude"].(float64)
	location := Location{latitude, longitude}
	return location, hasLat && hasLon && location.isValid()
}

// DistanceKm returns the great-circle distance to another location in kilometers, by the haversine
// formula.
func (l Location) DistanceKm(other Location) float64 {
	const radius, toRadians = 6371, math.Pi / 180
	haversine := func(degrees float64) float64 { return (1 - math.Cos(degrees*toRadians)) / 2 }
	h := haversine(l.Latitude-other.Latitude) + math.Cos(l.Latitude*toRadians)*math.Cos(other.Latitude*toRadians)*haversine(l.Longitude-other.Longitude)
	return 2 * radius * math.Asin(math.Sqrt(min(h, 1)))
}
