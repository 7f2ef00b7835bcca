"""The generated differential test; see docs/development/differential-test.md."""
