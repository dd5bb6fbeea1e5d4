// Package amexport reads the configuration that PingAM's tools export: Amster, the file-based configuration, frodo
// and fr-config-manager.
//
// A Dir lists and reads the files of a directory or zip archive within limits. Split unwraps one file into its
// objects, whatever its format, and gives each the kind and the JSON that PingAM's REST API has for it. Nothing is
// validated here, and nothing is left out: an object of an unknown kind is returned as KindOther.
package amexport
