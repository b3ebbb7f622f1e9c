// Package literal writes and reads the strings and numbers of JSON, as encoding/json of Go 1.26
// does. The codec and its quick path both use it, so they cannot differ in these.
package literal
