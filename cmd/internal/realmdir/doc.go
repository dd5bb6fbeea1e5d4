// Package realmdir stores realm configuration as a directory of files that can be edited by hand
// and kept in git (configuration as code).
//
// [Read] turns such a directory into the documents that it defines: files.go finds the files and the realm of
// each, yaml.go converts the short YAML form to the JSON of PingAM's tools, and read.go collects the documents
// with their files and lines. Package config decides whether they are valid. "sojourn realms apply" sends them
// to a member, and a [Syncer] keeps the cluster's configuration equal to them. [Export] is the inverse of Read.
//
// [ReadJourneyDir] and [ReadJourneyFile] load only journeys, in every layout that PingAM's tools
// write: one file with its scripts next to it, or a directory with a file for each object. They
// find the files, limit their size and convert them to UTF-8, and package tree parses the content.
// They never read outside the directory, even through a symbolic link or a file reference.
package realmdir
