package identity

import "strings"

// SameMailbox reports whether two email addresses differ only in letter case. It compares their
// lengths because Unicode also folds "ſ" to "s", which a mail server need not do.
func SameMailbox(a, b string) bool { return a != "" && len(a) == len(b) && strings.EqualFold(a, b) }
