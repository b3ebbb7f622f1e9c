// Package literal writes and reads the strings and numbers of JSON, as encoding/json of Go 1.26
// does. The codec and its quick path both use it, so they always agree on strings and numbers.
package literal
