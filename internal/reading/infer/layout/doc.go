// Package layout infers from the first records of a file which field has which role, as far as the user's mapping
// leaves that open. Columns is a layout compiled for speed, and gives the value of each role in one record.
package layout
