package userinput

import "errors"

// usageError is a mistake in the command line or the configuration.
type usageError struct{ message string }

func (e *usageError) Error() string { return e.message }

// Mistake returns an error for a mistake in the command line or the configuration. The program exits with code 2.
func Mistake(message string) error { return &usageError{message} }

// IsMistake reports whether err is, or wraps, an error that Mistake has returned.
func IsMistake(err error) bool {
	var u *usageError
	return errors.As(err, &u)
}
