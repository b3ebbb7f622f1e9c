// Package lineup lists all contenders in the order of the tables, and finds one by its name.
package lineup
