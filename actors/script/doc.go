// Package script defines the inputs, results and host interface of the JavaScript that journeys and
// OAuth clients use, such as the script of a Scripted Decision node. It does no I/O. The subpackage
// machine runs the scripts.
package script
