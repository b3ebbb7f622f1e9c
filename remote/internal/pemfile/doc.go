// Package pemfile reads PEM files, and tolerates the stray characters that editors and shells leave
// in them.
package pemfile
