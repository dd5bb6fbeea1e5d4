// Package redact replaces secrets in logs and other printed output with a placeholder.
package redact

// Mark is printed instead of a secret. It is the same everywhere, so that it is easy to search for.
const Mark = "[redacted]"
