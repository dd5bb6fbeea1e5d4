// Package realmdir stores realm configuration as a directory of files that can be edited by hand
// and kept in git (configuration as code).
//
// [Export] writes the realms of a running member to a directory. [Open] returns a [Syncer] for a
// directory that Export or frodo, a command line tool for PingAM, has written. The Syncer keeps the
// cluster's stored configuration equal to the files: files.go finds the files and the realm of
// each, read.go parses and validates them, and syncer.go writes the differences. If a file is
// invalid, the previous configuration stays in effect.
//
// [ReadJourneyDir] and [ReadJourneyFile] load only journeys, in every layout that PingAM's tools
// write: one file with its scripts next to it, or a directory with a file for each object. They
// find the files, limit their size and convert them to UTF-8, and package tree parses the content.
// They never read outside the directory, even through a symbolic link or a file reference.
package realmdir
