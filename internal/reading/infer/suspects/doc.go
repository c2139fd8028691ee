// Package suspects asks about the fields that a layout leaves without a role. A name may give a field its role, but
// only the values can rule a role out.
package suspects
