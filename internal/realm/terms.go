package realm

// Terms holds the terms and conditions that a realm's users accept. If Version is empty, the realm
// has no terms.
type Terms struct {
	Version string
	// Texts holds the wording of the terms, by locale.
	Texts map[string]string
	// Date is the date of this version of the terms and conditions, in ISO 8601 format. It may be
	// empty.
	Date string
}
