package realm

// Terms are the terms and conditions of a realm, as users accept them. There are none while
// they have no version.
type Terms struct {
	Version string
	// Texts are by locale.
	Texts map[string]string
	// Date is when they were written, in ISO 8601; empty when nobody says.
	Date string
}
