// Package resources provides the resources that a member shares with the other members in its actor
// system: the store of a directory, and the connections to other systems. The last user closes
// them. A setting that the shared resources cannot honour is an error.
package resources
