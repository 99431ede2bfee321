/*-------------------------------------------------------------------------
 *
 * read_faults.h
 *		Lets one read of a command fail.
 *
 * The linker leads the calls that examine or read a file through read_faults.c.  Reads are numbered from 1.  A read
 * that repeats an earlier one, of the same file from the same place in the code, gets no number.
 *
 *-------------------------------------------------------------------------
 */
#ifndef READ_FAULTS_H
#define READ_FAULTS_H

#define MOST_READS		4096

/* The test shares this with the child process that runs the command. */
typedef struct ReadFaults
{
	int			failing;		/* the number of the read that fails, or 0 */
	int			error;			/* its errno */
	int			count;			/* the reads so far */
	char		failed[MAXPGPATH];	/* the call and the path that have failed */
	uint32		callers[MOST_READS];	/* a hash of the two functions that
										 * make each read */
} ReadFaults;

extern ReadFaults *read_faults(void);

/* From now on, this process numbers its reads below that directory. */
extern void read_faults_begin(const char *directory);

/* Returns the variable FAULT_STRIDE: 0 if no faults are to be tried, 1 for all, and more for a sample. */
extern int	read_faults_stride(void);

/*
 * Plans EIO and EACCES for each read of the last run, which had no fault.  Without "takes_each_file", only the first
 * read of each piece of code counts.  The title chooses the sample.
 */
extern void read_faults_plan(const char *title, bool takes_each_file);

/* Makes the next of these faults occur in the next run.  Returns false if none is left. */
extern bool read_faults_next(void);

/* Takes what that run has printed.  Code that has once ended a command with the error is not tried again. */
extern void read_faults_observe(const char *output);

/* A fixture raises this while it reads for itself. */
extern int	read_faults_paused;

#endif							/* READ_FAULTS_H */
