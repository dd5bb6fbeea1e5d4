// Package config loads and validates the configuration of the server process. It has one struct
// with the defaults, a strict decoder, and a validation that reports all problems at once.
//
// Load merges five layers, from lowest to highest precedence: defaults, --dev, the file,
// environment variables and flags. It records the origin of each value, so that "sojourn config
// show" and error messages can name the line, variable or flag. The package does no I/O: the caller
// passes in the file's content and the environment.
//
// The configuration file never contains secrets, only the paths of files that do.
package config
