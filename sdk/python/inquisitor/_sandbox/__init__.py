"""What ordinary libraries expect of a machine and a component lacks. Only components import these modules."""
