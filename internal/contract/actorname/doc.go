// Package actorname contains the names and addresses by which clients and peers find a member.
package actorname
