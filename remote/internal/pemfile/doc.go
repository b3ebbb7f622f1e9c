// Package pemfile reads PEM files as editors and shells leave them.
package pemfile
