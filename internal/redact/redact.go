// Package redact defines the placeholder that replaces secrets in logs and other printed output.
package redact

// Mark is printed instead of a secret. It is the same everywhere, so that it is easy to search for.
const Mark = "[redacted]"
