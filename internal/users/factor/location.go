package factor

import (
	"math"
	"strconv"
	"strings"
)

// Place is one on the earth, in degrees.
type Place struct{ Latitude, Longitude float64 }

func (p Place) exists() bool { return math.Abs(p.Latitude) <= 90 && math.Abs(p.Longitude) <= 180 }

// ParsePlace reads "52.52,13.405".
func ParsePlace(text string) (p Place, ok bool) {
	north, east, _ := strings.Cut(text, ",")
	var errNorth, errEast error
	p.Latitude, errNorth = strconv.ParseFloat(strings.TrimSpace(north), 64)
	p.Longitude, errEast = strconv.ParseFloat(strings.TrimSpace(east), 64)
	return p, errNorth == nil && errEast == nil && p.exists()
}

// Place is where the device has said that it is, if it has.
func (p Profile) Place() (Place, bool) {
	told, _ := p[ProfileLocation].(map[string]any)
	latitude, north := told["latitude"].(float64)
	longitude, east := told["longitude"].(float64)
	at := Place{latitude, longitude}
	return at, north && east && at.exists()
}

// From is the distance to another place, in kilometres on a sphere.
func (p Place) From(other Place) float64 {
	const radius, toRadians = 6371, math.Pi / 180
	haversine := func(degrees float64) float64 { return (1 - math.Cos(degrees*toRadians)) / 2 }
	h := haversine(p.Latitude-other.Latitude) + math.Cos(p.Latitude*toRadians)*math.Cos(other.Latitude*toRadians)*haversine(p.Longitude-other.Longitude)
	return 2 * radius * math.Asin(math.Sqrt(min(h, 1)))
}
